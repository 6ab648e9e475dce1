# Finds the libraries that M31 is built with. A part whose libraries are missing is left out, if the rest works without it.
find_package(Threads REQUIRED)
find_package(PkgConfig REQUIRED)

# These are linked statically, so that m31d can be copied to machines that have only the C library.
find_library(LMDB_ARCHIVE liblmdb.a REQUIRED)
find_library(BOOST_CONTEXT_ARCHIVE libboost_context.a REQUIRED)
find_library(UTF8PROC_ARCHIVE libutf8proc.a REQUIRED)
find_library(ZLIB_ARCHIVE libz.a REQUIRED)
find_library(ZSTD_ARCHIVE libzstd.a REQUIRED)
find_library(LZMA_ARCHIVE liblzma.a REQUIRED)
find_library(BZIP2_ARCHIVE libbz2.a REQUIRED)
find_library(SNAPPY_ARCHIVE libsnappy.a REQUIRED)
find_library(LZ4_ARCHIVE liblz4.a REQUIRED)
find_library(BROTLI_DECODER_ARCHIVE libbrotlidec.a REQUIRED)
find_library(BROTLI_COMMON_ARCHIVE libbrotlicommon.a REQUIRED)
find_library(XXHASH_ARCHIVE libxxhash.a REQUIRED)
find_library(SODIUM_ARCHIVE libsodium.a REQUIRED)
find_library(MD_ARCHIVE libmd.a REQUIRED)
include(cmake/re2.cmake)

# `./m31` shows these lines.
function(m31_leave_out part needs)
  message(STATUS "Left out: ${part}, which needs ${needs}")
endfunction()

# m31_optional_part(VAR PART NEEDS CONDITION..) sets VAR to whether the part can be built.
function(m31_optional_part var part needs)
  if(${ARGN})
    set(${var} ON PARENT_SCOPE)
  else()
    set(${var} OFF PARENT_SCOPE)
    m31_leave_out("${part}" "${needs}")
  endif()
endfunction()

pkg_check_modules(ZIP IMPORTED_TARGET libzip)
pkg_check_modules(GUMBO IMPORTED_TARGET gumbo)
pkg_check_modules(TABLES IMPORTED_TARGET expat sqlite3)
find_library(XLSXWRITER xlsxwriter)
pkg_check_modules(YAML IMPORTED_TARGET yaml-0.1)
pkg_check_modules(MARKDOWN IMPORTED_TARGET md4c-html)
# It is compiled from its headers, because its shared library would throw exceptions through a second C++ runtime.
find_file(TOML_HEADER toml++/toml.h)
# Only its tar reader is used. The shared library would bring libxml2 and ICU, which are copied to every agent.
find_library(TAR_ARCHIVE libarchive.a)
find_package(ZLIB REQUIRED)
m31_optional_part(M31_HAS_PARSE "the helper for HTML, archives, YAML, TOML, XML, Markdown, xlsx and sql"
                  "libzip, libarchive, Gumbo, LibYAML, toml++, Expat, md4c, SQLite and libxlsxwriter"
                  ZIP_FOUND AND GUMBO_FOUND AND TABLES_FOUND AND XLSXWRITER AND YAML_FOUND AND TOML_HEADER AND TAR_ARCHIVE AND
                  MARKDOWN_FOUND)

# Only their headers are used, because m31-db loads each library when it needs it.
pkg_check_modules(DATABASES libpq libmariadb sqlite3)
m31_optional_part(M31_HAS_DB "the helper for databases" "libpq, libmariadb and SQLite" DATABASES_FOUND)

pkg_check_modules(CURL IMPORTED_TARGET libcurl)
pkg_check_modules(CODINGS IMPORTED_TARGET zlib libzstd liblzma libbrotlidec)
find_package(BZip2 REQUIRED)
m31_optional_part(M31_HAS_HTTP "the HTTP and S3 client" "libcurl and Brotli" CURL_FOUND AND CODINGS_FOUND)

pkg_check_modules(SERVING IMPORTED_TARGET libmicrohttpd gnutls)
m31_optional_part(M31_HAS_SERVE "the server of net.serve" "libmicrohttpd and GnuTLS" SERVING_FOUND)

find_package(simdjson QUIET)
m31_optional_part(M31_HAS_SIMDJSON "the faster parser for large JSON files" "simdjson" simdjson_FOUND)

pkg_check_modules(JUPYTER IMPORTED_TARGET libzmq libcrypto>=3 uuid)
# The static library starts faster, and leaves out the servers of xeus 2, which the kernel does not use.
find_library(XEUS_ARCHIVE libxeus.a)
find_file(CPPZMQ_HEADER zmq_addon.hpp)
m31_optional_part(M31_HAS_JUPYTER "the Jupyter kernel" "xeus, libuuid, ZeroMQ, cppzmq and OpenSSL 3"
                  JUPYTER_FOUND AND XEUS_ARCHIVE AND CPPZMQ_HEADER)

include(cmake/asmjit.cmake)

if(NOT EXISTS /usr/share/zoneinfo/US/Eastern)
  m31_leave_out("the time zone US/Eastern and other old names" "the package tzdata-legacy")
endif()
