# Sets M31_HAS_MACHINE_CODE, and M31_ASMJIT to what has to be linked for it. Without it, all functions are interpreted.
set(M31_HAS_MACHINE_CODE OFF)
if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  return()
endif()

# AsmJit has no releases, and its names change between snapshots.
find_library(ASMJIT_ARCHIVE libasmjit.a)
if(ASMJIT_ARCHIVE AND NOT ASMJIT_HAS_OUR_NAMES)
  try_compile(ASMJIT_HAS_OUR_NAMES SOURCE_FROM_CONTENT probe.cc [[
    #include <asmjit/x86.h>
    int main() { return sizeof(&asmjit::StringLogger::setIndentation) + sizeof(asmjit::FormatIndentationGroup::kCode); }]])
endif()
m31_optional_part(M31_HAS_MACHINE_CODE "the compiler to machine code" "a static AsmJit from 2022 to 2024"
                  ASMJIT_ARCHIVE AND ASMJIT_HAS_OUR_NAMES)
if(M31_HAS_MACHINE_CODE)
  set(M31_ASMJIT ${ASMJIT_ARCHIVE})
endif()
