# M31: one static library for each folder, thin executables on top, tests beside them.
# Folders are globbed (CONFIGURE_DEPENDS): a new .cc needs no edit here, and an empty folder is no error.
cmake_minimum_required(VERSION 4.4)
project(m31 VERSION 0.7.0 LANGUAGES CXX)

option(TORMENT "Collect at each allocation, one unit of fuel, move fibrils at each suspension" OFF)
set(SANITIZE "" CACHE STRING "Sanitizers to build with: address,undefined or thread")

# ---------------------------------------------------------------------------------------- compiler
set(oldest_gcc 16)
if(CMAKE_CROSSCOMPILING)
  set(oldest_gcc 15) # It is the latest cross compiler that could be tested.
endif()
if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "GNU" OR CMAKE_CXX_COMPILER_VERSION VERSION_LESS oldest_gcc)
  message(FATAL_ERROR "M31 needs GCC ${oldest_gcc} or later, but ${CMAKE_CXX_COMPILER} is ${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}. "
                      "Set CXX to the newer compiler, and remove ${CMAKE_BINARY_DIR}.")
endif()
set(CMAKE_CXX_STANDARD 23) # GCC 16 has only a part of C++26.
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS ON) # computed goto, __int128
set(CMAKE_CXX_SCAN_FOR_MODULES OFF) # There are none, and the scan would preprocess every file a second time.
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
set(CMAKE_LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release CACHE STRING "" FORCE)
endif()
set(CMAKE_CXX_FLAGS_RELEASE "-O2 -DNDEBUG")
set(CMAKE_CXX_FLAGS_DEBUG "-O0 -g")

find_program(CCACHE ccache)
if(CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  # What one checkout has compiled serves the others. Without CCACHE_DEPEND, each miss would run the preprocessor twice.
  set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_DEPEND=1 ${CCACHE})
endif()

include(cmake/batches.cmake)
include(cmake/batch_groups.cmake)

# -Wdangling-pointer misfires on vm::Root, which unlinks itself.
# Designated initialisers leave out what has a zero to begin with, on purpose.
# `??)` is text of ours, not a trigraph (which C++23 does not have).
# Each version of g++ has its own false warnings. They stop the build only with the version that CI uses.
if(CMAKE_CXX_COMPILER_VERSION VERSION_LESS 17 AND NOT CMAKE_CROSSCOMPILING)
  set(CMAKE_COMPILE_WARNING_AS_ERROR ON)
endif()
add_compile_options(-Wall -Wextra -Wno-dangling-pointer -Wno-trigraphs -Wno-missing-field-initializers)
if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  # Nodes have to compute what x86-64 computes, where a char has a sign and a product is rounded before it is added to.
  # -Wpsabi only notes a change from g++ 10.
  add_compile_options(-fsigned-char -ffp-contract=off -Wno-psabi)
endif()
add_compile_definitions(M31_VERSION="${PROJECT_VERSION}")
include_directories(${CMAKE_SOURCE_DIR})

if(TORMENT)
  add_compile_definitions(M31_TORMENT=1)
endif()
if(SANITIZE)
  if(TORMENT AND SANITIZE MATCHES "undefined")
    # More than half of the build's time, for what the rest mostly finds as well; the preset asan has them.
    set(unchecked -fno-sanitize=null,object-size,vptr -fno-sanitize-address-use-after-scope)
  endif()
  # With sanitizers in, g++ reports uninitialised uses that are none.
  add_compile_options(-fsanitize=${SANITIZE} -fno-omit-frame-pointer -fno-sanitize-recover=all ${unchecked} -O1 -g1
                      -Wno-maybe-uninitialized -Wno-array-bounds -Wno-stringop-overflow -Wno-stringop-overread -Wno-tsan)
  add_link_options(-fsanitize=${SANITIZE})
  if(SANITIZE MATCHES "undefined")
    # Each check has a record with pointers in it: to relocate them is half of a process's start, and the tests start thousands.
    add_link_options($<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:-no-pie>)
  endif()
endif()

# Mostly static, at a fixed address: this halves the start of a one-liner.
set(M31_STATIC OFF)
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT SANITIZE)
  set(M31_STATIC ON)
endif()

# --------------------------------------------------------------------------------------- libraries
include(cmake/libraries.cmake)

# m31_sources(VAR PATTERN... EXCLUDE REGEX...): the .cc files of some folders, sorted.
function(m31_sources var)
  cmake_parse_arguments(PARSE_ARGV 1 A "RECURSE" "" "IN;EXCLUDE")
  set(found)
  foreach(folder ${A_IN})
    if(A_RECURSE)
      file(GLOB_RECURSE here CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/${folder}/*.cc)
    else()
      file(GLOB here CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/${folder}/*.cc)
    endif()
    list(APPEND found ${here})
  endforeach()
  foreach(regex ${A_EXCLUDE})
    list(FILTER found EXCLUDE REGEX "${regex}")
  endforeach()
  list(SORT found)
  set(${var} ${found} PARENT_SCOPE)
endfunction()

# m31_existing_targets(VAR TARGET...): those of the targets that have not been left out.
function(m31_existing_targets var)
  set(existing)
  foreach(target ${ARGN})
    if(TARGET ${target})
      list(APPEND existing ${target})
    endif()
  endforeach()
  set(${var} ${existing} PARENT_SCOPE)
endfunction()

function(m31_fixed_address target)
  if(M31_STATIC)
    target_compile_options(${target} PRIVATE -fno-pie)
  endif()
endfunction()

# Float arithmetic is the same on every machine: a product that is added to is rounded first.
set_source_files_properties(kernel/vm/interpreter.cc kernel/vm/step.cc PROPERTIES COMPILE_OPTIONS -ffp-contract=off)

# m31_library(NAME SOURCES... LINK...): a static library, or nothing but its links while it has no sources.
function(m31_library name)
  cmake_parse_arguments(PARSE_ARGV 1 A "" "" "SOURCES;LINK")
  if(A_SOURCES)
    add_library(${name} STATIC ${A_SOURCES})
    target_link_libraries(${name} PUBLIC ${A_LINK})
    m31_fixed_address(${name})
  else()
    add_library(${name} INTERFACE)
    target_link_libraries(${name} INTERFACE ${A_LINK})
  endif()
endfunction()

# The programs have to run where libstdc++ is older than the compiler's. Their own copy is hidden from Debian's shared libraries, which
# keep using the system's.
function(m31_own_runtime target)
  if(M31_STATIC)
    target_link_options(${target} PRIVATE -static-libstdc++ -static-libgcc LINKER:--exclude-libs,ALL)
  endif()
endfunction()

function(m31_executable name)
  cmake_parse_arguments(PARSE_ARGV 1 A "" "" "SOURCES;LINK")
  if(NOT A_SOURCES)
    return()
  endif()
  add_executable(${name} ${A_SOURCES})
  target_link_libraries(${name} PRIVATE ${A_LINK})
  m31_fixed_address(${name})
  m31_own_runtime(${name})
  if(M31_STATIC)
    target_link_options(${name} PRIVATE -no-pie -Wl,--gc-sections -Wl,-z,now)
  endif()
endfunction()

# The standard library in the language is part of the program, together with the code of a Python worker.
include(cmake/embed.cmake)
file(GLOB modules CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/share/m31/*.m31)
list(SORT modules)
set(library_cc ${CMAKE_BINARY_DIR}/generated/library_sources.cc)
m31_embed_texts(${library_cc} kernel/base/library.h m31::library_sources ${modules})
set(python_worker_files loader worker imports format moments decode encode values schema pandas pandas_schema pandas_tables arrow arrow_schema arrow_tables)
list(TRANSFORM python_worker_files REPLACE ".+" "python/m31/_\\0.py")
set(python_cc ${CMAKE_BINARY_DIR}/generated/python_sources.cc)
m31_embed_texts(${python_cc} runtime/drivers/python/python_sources.h m31::runtime::python_sources ${python_worker_files})
# `help` shows the manual, apart from the pages for contributors and the reference that is made from the library.
file(GLOB manual_pages CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/docs/*/*.md)
list(FILTER manual_pages EXCLUDE REGEX "/(internals/[^/]*|library|performance)\\.md$")
set(manual_cc ${CMAKE_BINARY_DIR}/generated/manual_sources.cc)
m31_embed_texts(${manual_cc} kernel/checker/manual.h m31::types::manual_sources ${manual_pages})
# The program also has the time zones of the tz database.
set(zones_cc ${CMAKE_BINARY_DIR}/generated/zones.cc)
execute_process(COMMAND /usr/bin/python3 ${CMAKE_SOURCE_DIR}/kernel/calendar/pack_zones.py /usr/share/zoneinfo ${zones_cc}
                COMMAND_ERROR_IS_FATAL ANY)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/kernel/calendar/pack_zones.py)

m31_sources(kernel_sources RECURSE IN kernel EXCLUDE "/kernel/jit/")
set(jit_sources kernel/jit/interpreted_only.cc)
if(M31_HAS_MACHINE_CODE)
  m31_sources(jit_sources IN kernel/jit EXCLUDE "/interpreted_only\\.cc$")
  m31_batches(jit_sources)
endif()
# The interpreter is compiled alone, so that no other file changes what is inlined into it.
# natives_tokens.cc names the slots of its state as natives_order.cc does.
m31_batches(kernel_sources kernel/vm/interpreter.cc kernel/vm/step.cc kernel/words/natives_tokens.cc)
m31_library(m31_kernel SOURCES ${kernel_sources} ${jit_sources} ${library_cc} ${manual_cc} ${zones_cc}
            LINK ${M31_ASMJIT} ${UTF8PROC_ARCHIVE} ${XXHASH_ARCHIVE} m31_re2 ${SODIUM_ARCHIVE}
                 ${ZLIB_ARCHIVE} ${ZSTD_ARCHIVE} ${LZMA_ARCHIVE} ${BZIP2_ARCHIVE} ${SNAPPY_ARCHIVE} ${LZ4_ARCHIVE}
                 ${BROTLI_DECODER_ARCHIVE} ${BROTLI_COMMON_ARCHIVE} Threads::Threads)
target_compile_definitions(m31_kernel PUBLIC UTF8PROC_STATIC)

# LMDB's locks are taken through store/lmdb/lmdb.cc, which makes them last as long as LMDB keeps the file open. As they come, a process
# loses them when any part of it reads lock.mdb. Its mutexes go the same way, because LMDB cannot try its write lock without waiting.
set(LMDB_WITH_OWN_LOCKS ${CMAKE_BINARY_DIR}/generated/liblmdb.a)
execute_process(COMMAND ${CMAKE_OBJCOPY} --redefine-sym fcntl=m31_lmdb_fcntl --redefine-sym pthread_mutex_lock=m31_lmdb_mutex_lock
                        ${LMDB_ARCHIVE} ${LMDB_WITH_OWN_LOCKS}.new COMMAND_ERROR_IS_FATAL ANY)
file(COPY_FILE ${LMDB_WITH_OWN_LOCKS}.new ${LMDB_WITH_OWN_LOCKS} ONLY_IF_DIFFERENT) # A newer file would relink every program.
m31_sources(store_sources RECURSE IN store)
m31_batches(store_sources)
m31_library(m31_store SOURCES ${store_sources} LINK m31_kernel ${LMDB_WITH_OWN_LOCKS} Threads::Threads)

m31_sources(runtime_sources RECURSE IN runtime EXCLUDE "/runtime/sidecars/" "/runtime/shared_store/replica/" "_main\\.cc$")
m31_batches(runtime_sources)
# All sources of the product count, because a list of those that define messages would miss some of them. So do the time zones,
# because they come from the build machine, and a fibril must get the same answers on every node.
file(GLOB_RECURSE build_id_files CONFIGURE_DEPENDS RELATIVE ${CMAKE_SOURCE_DIR}
     kernel/* store/* runtime/* shell/* agent/* jupyter/* share/m31/*)
list(FILTER build_id_files INCLUDE REGEX "/[a-z0-9_]+\\.(cc|h|def|inc|go|m31)$")
list(APPEND build_id_files ${python_worker_files})
set(build_id_list ${CMAKE_BINARY_DIR}/generated/build_id_files.txt)
file(CONFIGURE OUTPUT ${build_id_list} CONTENT "@build_id_files@" @ONLY)
set(build_id_cc ${CMAKE_BINARY_DIR}/generated/build_id.cc)
add_custom_command(OUTPUT ${build_id_cc} DEPENDS ${build_id_files} ${build_id_list} ${zones_cc} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR} VERBATIM
                   COMMAND ${CMAKE_COMMAND} -DVERSION=${PROJECT_VERSION} -DLIST=${build_id_list} -DZONES=${zones_cc} -DOUTPUT=${build_id_cc}
                           -P runtime/cluster/launchers/build_id.cmake)
m31_library(m31_runtime SOURCES ${runtime_sources} ${build_id_cc} ${python_cc} runtime/sidecars/serve/frames.cc
            LINK m31_store m31_kernel ${BOOST_CONTEXT_ARCHIVE} ${MD_ARCHIVE} Threads::Threads ${CMAKE_DL_LIBS})

m31_sources(shell_sources RECURSE IN shell EXCLUDE "/main\\.cc$" "_main\\.cc$")
m31_batches(shell_sources)
m31_library(m31_shell SOURCES ${shell_sources} LINK m31_runtime)

m31_sources(shell_main IN shell)
list(FILTER shell_main INCLUDE REGEX "main\\.cc$")
m31_executable(m31sh SOURCES ${shell_main} LINK m31_shell)

# The node agent. It needs nothing but libc, for `m31sh --connect ssh:HOST` copies it.
m31_sources(agent_sources RECURSE IN agent)
m31_batches(agent_sources)
m31_executable(m31d SOURCES ${agent_sources} LINK m31_runtime)

include(cmake/replica.cmake)

# The Jupyter kernel: the same session behind the protocol's messages.
if(M31_HAS_JUPYTER)
  m31_sources(jupyter_sources RECURSE IN jupyter EXCLUDE "/main\\.cc$")
  m31_batches(jupyter_sources)
  set(spec_cc ${CMAKE_BINARY_DIR}/generated/spec_files.cc)
  execute_process(COMMAND /usr/bin/python3 ${CMAKE_SOURCE_DIR}/jupyter/pack_spec.py ${CMAKE_SOURCE_DIR}/share/jupyter ${spec_cc}
                  COMMAND_ERROR_IS_FATAL ANY)
  file(GLOB_RECURSE spec_files CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/share/jupyter/*)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${spec_files} ${CMAKE_SOURCE_DIR}/jupyter/pack_spec.py)
  m31_library(m31_jupyter SOURCES ${jupyter_sources} ${spec_cc} LINK m31_runtime ${XEUS_ARCHIVE} PkgConfig::JUPYTER)
  m31_executable(m31-kernel SOURCES ${CMAKE_SOURCE_DIR}/jupyter/main.cc LINK m31_jupyter)
endif()

# Parses hostile input (HTML, archives, YAML, TOML, XML, xlsx, SQL) on behalf of a node, in a process of its own.
if(M31_HAS_PARSE)
  m31_sources(parse_sources RECURSE IN runtime/sidecars/parse)
  m31_batches(parse_sources runtime/sidecars/parse/toml_read.cc)
  list(APPEND parse_sources runtime/base/addresses/url.cc runtime/base/processes/confine.cc)
  m31_executable(m31-parse SOURCES ${parse_sources} LINK m31_kernel PkgConfig::ZIP PkgConfig::GUMBO PkgConfig::TABLES ${XLSXWRITER}
                 PkgConfig::YAML PkgConfig::MARKDOWN ${TAR_ARCHIVE} ZLIB::ZLIB)
endif()
m31_sources(duck_sources IN runtime/sidecars/plugins/duck)
m31_batches(duck_sources runtime/sidecars/plugins/duck/batch_writer.cc)
# It reads the footers of Parquet files too, but cannot link m31_kernel, which may have a sanitizer.
list(APPEND duck_sources runtime/base/processes/confine.cc)
foreach(name base/cancel base/fmt_library base/memory base/prefault data/cell_format data/column_names data/json_events data/json_zeros
             data/rounded_numbers formats/parquet/file/arrow_schema formats/parquet/file/budget formats/parquet/file/footer
             formats/parquet/file/geometry formats/parquet/file/schema)
  list(APPEND duck_sources kernel/${name}.cc)
endforeach()
m31_executable(m31-duck SOURCES ${duck_sources} LINK ${SODIUM_ARCHIVE} ${CMAKE_DL_LIBS} Threads::Threads)
# Its loops over columns need vector instructions.
set_source_files_properties(runtime/sidecars/plugins/duck/batch_writer.cc PROPERTIES COMPILE_OPTIONS -O3)
include(cmake/duckdb.cmake)

if(M31_HAS_DB)
  m31_sources(db_sources IN runtime/sidecars/plugins/db)
  m31_batches(db_sources)
  m31_executable(m31-db SOURCES ${db_sources} runtime/base/addresses/database_address.cc LINK m31_kernel ${CMAKE_DL_LIBS})
  target_include_directories(m31-db SYSTEM PRIVATE ${DATABASES_INCLUDE_DIRS})
endif()

# Speaks HTTP for net.serve, in a confined process.
if(M31_HAS_SERVE)
  m31_sources(serve_sources IN runtime/sidecars/serve EXCLUDE "/frames\\.cc$")
  m31_batches(serve_sources)
  m31_executable(m31-serve SOURCES ${serve_sources} LINK m31_runtime PkgConfig::SERVING)
endif()

# Runs programs of the machine for `sh`, in a jail; static, for it starts with each of them.
m31_sources(jail_sources RECURSE IN runtime/sidecars/jail)
m31_batches(jail_sources)
m31_executable(m31-jail SOURCES ${jail_sources})
if(SANITIZE) # what it takes from a program, addresses among them, a sanitizer in itself could not do without
  foreach(jailed m31-jail m31-duck)
    target_compile_options(${jailed} PRIVATE -fno-sanitize=all)
    target_link_options(${jailed} PRIVATE -fno-sanitize=all)
  endforeach()
endif()
if(M31_STATIC)
  target_link_options(m31-jail PRIVATE -static)
endif()

# Loaded with dlopen at the first request: libcurl alone would triple the start of a one-liner.
m31_sources(http_sources RECURSE IN runtime/sidecars/plugins/http)
if(M31_HAS_HTTP)
  add_library(m31_http MODULE ${http_sources} kernel/words/text/codecs.cc kernel/words/text/unpacker.cc)
  set_target_properties(m31_http PROPERTIES PREFIX "" POSITION_INDEPENDENT_CODE ON)
  target_link_libraries(m31_http PRIVATE PkgConfig::CURL PkgConfig::CODINGS BZip2::BZip2 Threads::Threads)
  m31_own_runtime(m31_http)
endif()
# Loaded with dlopen once a stream has a lot of JSON: Debian has no static simdjson.
if(M31_HAS_SIMDJSON)
  add_library(m31_json MODULE runtime/sidecars/plugins/json/json_plugin.cc)
  set_target_properties(m31_json PROPERTIES PREFIX "" POSITION_INDEPENDENT_CODE ON CXX_VISIBILITY_PRESET hidden)
  target_link_libraries(m31_json PRIVATE simdjson::simdjson)
  m31_own_runtime(m31_json)
endif()
# A launcher copies the libraries of these two beside them (runtime/cluster/launchers/bootstrap.cc). Unlike RUNPATH, RPATH also
# holds for the libraries that those need.
m31_existing_targets(parts m31-parse m31_json)
foreach(part ${parts})
  set_target_properties(${part} PROPERTIES INSTALL_RPATH $ORIGIN BUILD_WITH_INSTALL_RPATH ON)
  target_link_options(${part} PRIVATE LINKER:--disable-new-dtags)
endforeach()

# A session starts or loads these when it needs them. m31d brings m31-store along.
m31_existing_targets(M31_HELPERS m31-db m31-duck m31-parse m31-serve m31-jail m31_http m31_json)
add_custom_target(m31_session_parts)
add_dependencies(m31_session_parts m31d ${M31_HELPERS})
m31_existing_targets(M31_FRONT_ENDS m31sh m31-kernel)
foreach(front_end ${M31_FRONT_ENDS})
  add_dependencies(${front_end} m31_session_parts)
endforeach()
add_custom_target(m31_programs)
add_dependencies(m31_programs ${M31_FRONT_ENDS})

include(packaging/install.cmake)

include(cmake/catch2.cmake)
if(TARGET m31_catch) # installing needs no tests
  enable_testing()
  add_subdirectory(tests)
endif()
m31_remove_stale_batches()
