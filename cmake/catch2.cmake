# Defines m31_catch, if Catch2 is installed. The tests are written for Catch2 2. With Catch2 3, they find a header of the old name in
# tests/support/catch3, which supplies what was renamed.
find_package(Catch2 QUIET)
if(NOT Catch2_FOUND OR Catch2_VERSION VERSION_LESS 2.13)
  return()
endif()
add_library(m31_catch INTERFACE)
target_link_libraries(m31_catch INTERFACE Catch2::Catch2)
# M31_CATCH_OPTIONS selects tests by the names of their files, and fails a run in which no test is selected.
if(Catch2_VERSION VERSION_LESS 3)
  set(M31_CATCH_OPTIONS --filenames-as-tags --warn NoTests)
else()
  set(M31_CATCH_OPTIONS --filenames-as-tags --order decl)
  target_include_directories(m31_catch INTERFACE ${CMAKE_SOURCE_DIR}/tests/support/catch3)
endif()
