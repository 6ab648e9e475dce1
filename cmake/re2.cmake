# Defines m31_re2, which links RE2 statically. Since 2023, RE2 needs several dozen libraries of Abseil. The linker is given all of them
# and takes what it needs, because pkg-config takes a minute to work out the list.
find_library(RE2_ARCHIVE libre2.a REQUIRED)
find_file(RE2_HEADER re2/re2.h REQUIRED)
add_library(m31_re2 INTERFACE)

file(STRINGS ${RE2_HEADER} uses_abseil REGEX "^#include \"absl/")
if(uses_abseil)
  find_library(ABSEIL_BASE_ARCHIVE libabsl_base.a REQUIRED)
  get_filename_component(abseil_folder ${ABSEIL_BASE_ARCHIVE} DIRECTORY)
  file(GLOB abseil_archives ${abseil_folder}/libabsl_*.a)
  list(JOIN abseil_archives , abseil_archives)
  target_link_libraries(m31_re2 INTERFACE "$<LINK_GROUP:RESCAN,${RE2_ARCHIVE},${abseil_archives}>")
else()
  target_link_libraries(m31_re2 INTERFACE ${RE2_ARCHIVE})
endif()
