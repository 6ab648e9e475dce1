# What `cmake --install` puts below a prefix, and the Debian package of it.
install(TARGETS ${M31_FRONT_ENDS} m31d DESTINATION bin)
# Below lib/, CPack would add scripts for ldconfig, and those stay after apt remove.
install(TARGETS ${M31_HELPERS} DESTINATION libexec/m31)
if(TARGET m31-store)
  install(TARGETS m31-store DESTINATION libexec/m31)
endif()
if(M31_HAS_DUCKDB)
  install(FILES ${M31_DUCKDB_FOLDER}/libduckdb.so DESTINATION libexec/m31)
  install(FILES ${M31_DUCKDB_FOLDER}/LICENSE DESTINATION share/doc/m31 RENAME LICENSE.duckdb)
  install(CODE "if(CMAKE_INSTALL_DO_STRIP)
  execute_process(COMMAND [[${CMAKE_STRIP}]] \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/libexec/m31/libduckdb.so\" COMMAND_ERROR_IS_FATAL ANY)
endif()")
endif()
install(DIRECTORY share/examples DESTINATION share/m31
        REGEX "/scripts/.*m31$" PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
install(DIRECTORY editors DESTINATION share/m31 REGEX "/(node_modules|package-lock[.]json|m31[.]vsix)$" EXCLUDE)
install(DIRECTORY packaging/kubernetes DESTINATION share/m31)
install(DIRECTORY docs DESTINATION share/doc/m31)
install(FILES README.md CHANGELOG.md CONTRIBUTING.md NOTICE DESTINATION share/doc/m31)
install(CODE "set(source [[${CMAKE_SOURCE_DIR}]])\nset(build [[${CMAKE_BINARY_DIR}]])\nset(front_ends ${M31_FRONT_ENDS})")
install(SCRIPT packaging/install_for_prefix.cmake)

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_CONTACT "The M31 authors <maintainers@m31.invalid>")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "distributed shell and Jupyter kernel for processing data")
set(CPACK_DEBIAN_PACKAGE_DESCRIPTION "M31 is a shell and statically typed language with streams, lightweight
threads, channels and a persistent store. Programs run at a prompt, in
scripts, in pipes and in Jupyter notebooks, either on one machine or on many
machines over SSH.")
set(CPACK_DEBIAN_PACKAGE_SECTION shells)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_COMPRESSION_TYPE xz)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_RECOMMENDS "ca-certificates, libmariadb3, libpq5, openssh-client, python3")
set(CPACK_DEBIAN_PACKAGE_SUGGESTS jupyter-notebook)
if(TARGET m31-store AND EXISTS ${CMAKE_SOURCE_DIR}/build/go/sources)
  file(STRINGS ${CMAKE_SOURCE_DIR}/build/go/sources built_using)
  execute_process(COMMAND dpkg-query -W -f [[${source:Package} (= ${source:Version})]] golang-${M31_GO_VERSION}-go
                  OUTPUT_VARIABLE go_source ERROR_QUIET)
  list(APPEND built_using ${go_source})
  list(JOIN built_using ", " built_using)
  # CPack has no variable for this field.
  string(APPEND CPACK_DEBIAN_PACKAGE_SUGGESTS "\nBuilt-Using: ${built_using}")
endif()
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_STRIP_FILES ON)
include(CPack)
