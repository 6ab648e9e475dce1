# Each folder of C++ tests is one executable; each of its files is one test of ctest, labelled by the folder.
# Python tests (architecture, cli, demo) run beside the binaries of this build: M31_BUILD_DIR names them.
set(python /usr/bin/python3)

# Catch's main takes seconds to compile: one object for all suites.
add_library(m31_catch_main STATIC support/catch_main.cc support/places.cc)
set_source_files_properties(support/places.cc PROPERTIES COMPILE_DEFINITIONS
                            "M31_SOURCE_DIR=\"${CMAKE_SOURCE_DIR}\";M31_BUILD_DIR=\"${CMAKE_BINARY_DIR}\"")
target_link_libraries(m31_catch_main PUBLIC Catch2::Catch2)
m31_fixed_address(m31_catch_main)

set(sanitizer_environment
    "ASAN_OPTIONS=detect_stack_use_after_return=0:abort_on_error=0"
    "UBSAN_OPTIONS=print_stacktrace=1"
    "TSAN_OPTIONS=halt_on_error=1:second_deadlock_stack=1")

function(m31_test_settings name label timeout_s)
  if(SANITIZE) # instrumented, and in torment collecting at each allocation
    math(EXPR timeout_s "4 * ${timeout_s}")
  endif()
  set_tests_properties(${name} PROPERTIES LABELS ${label} TIMEOUT ${timeout_s} PROCESSORS 2
                       ENVIRONMENT "M31_BUILD_DIR=${CMAKE_BINARY_DIR};M31_SOURCE_DIR=${CMAKE_SOURCE_DIR};${sanitizer_environment}")
endfunction()

foreach(area kernel store runtime shell jupyter)
  m31_sources(sources RECURSE IN tests/${area})
  if(NOT sources)
    continue()
  endif()
  set(target m31_tests_${area})
  set(units ${sources})
  m31_batches(units)
  m31_executable(${target} SOURCES ${units} LINK m31_${area} m31_catch_main)
  foreach(source ${sources})
    if(source MATCHES "_test\\.cc$")
      file(RELATIVE_PATH test_name ${CMAKE_SOURCE_DIR}/tests ${source})
      string(REGEX REPLACE "\\.cc$" "" test_name ${test_name})
      get_filename_component(tag ${source} NAME_WE)
      add_test(NAME ${test_name} COMMAND ${target} -\# "[\#${tag}]~[.]" --warn NoTests
               WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
      m31_test_settings(${test_name} ${area} 300)
      if(test_name MATCHES "^(kernel/vm/(programs|serialise|value_semantics|run_core)|runtime/(scheduler|channels))")
        add_test(NAME ${test_name}_compiled COMMAND env M31_JIT=now $<TARGET_FILE:${target}> -\# "[\#${tag}]~[.]"
                 WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
        m31_test_settings(${test_name}_compiled ${area} 300)
      endif()
    endif()
  endforeach()
endforeach()

# The fuzzers; each has a test that runs it for a moment.
m31_sources(fuzz_programs_sources IN tests/fuzz)
list(FILTER fuzz_programs_sources EXCLUDE REGEX "planted\\.cc$")
m31_executable(m31_fuzz_programs SOURCES ${fuzz_programs_sources} LINK m31_runtime)
if(TORMENT)
  m31_executable(m31_fuzz_planted SOURCES ${fuzz_programs_sources} ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/planted.cc LINK m31_runtime)
  foreach(word find_native find_native_entry)                    # their mangled names
    string(LENGTH ${word} length)
    target_link_options(m31_fuzz_planted PRIVATE
                        "LINKER:--wrap=_ZN3m312vm${length}${word}ESt17basic_string_viewIcSt11char_traitsIcEE")
  endforeach()
endif()

m31_executable(m31_session_face SOURCES ${CMAKE_CURRENT_SOURCE_DIR}/lang/session_face.cc LINK m31_runtime)

# m31_with_planted(NAME FOLDER SCRIPT SOURCE..): the program of a folder, and NAME_planted, with the bugs that SCRIPT puts into the sources.
function(m31_with_planted name folder script)
  m31_sources(sources IN tests/${folder})
  m31_batches(sources)
  add_library(${name}_objects OBJECT ${sources})
  m31_fixed_address(${name}_objects)
  m31_executable(${name} SOURCES $<TARGET_OBJECTS:${name}_objects> LINK m31_runtime)
  list(TRANSFORM ARGN PREPEND ${CMAKE_SOURCE_DIR}/ OUTPUT_VARIABLE planted_in)
  set(planted_cc ${CMAKE_BINARY_DIR}/generated/${name}_planted.cc)
  add_custom_command(OUTPUT ${planted_cc} DEPENDS ${folder}/${script} ${planted_in}
                     COMMAND ${python} -B ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/${script} ${planted_cc} ${planted_in})
  set_source_files_properties(${planted_cc} PROPERTIES COMPILE_OPTIONS -w)
  m31_executable(${name}_planted SOURCES $<TARGET_OBJECTS:${name}_objects> ${planted_cc} LINK m31_runtime)
  target_link_options(${name}_planted PRIVATE LINKER:--allow-multiple-definition) # the first counts
endfunction()
m31_with_planted(m31_sim sim plant.py runtime/wire/link.cc runtime/offload/dispatcher.cc)
file(GLOB compiler_sources RELATIVE ${CMAKE_SOURCE_DIR} ${CMAKE_SOURCE_DIR}/kernel/jit/*.cc)
m31_with_planted(m31_fuzz_jit jit bugs.py ${compiler_sources})

foreach(area architecture cli constellation demo fuzz jit jupyter lang docs packaging sim store tables tty)
  file(GLOB scripts CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${area}/*_test.py)
  list(SORT scripts)
  if(SANITIZE) # what it reads is the same in every build
    list(FILTER scripts EXCLUDE REGEX "/(lint|install)_test\\.py$")
  endif()
  foreach(script ${scripts})
    get_filename_component(test_name ${script} NAME_WE)
    set(test_name ${area}/${test_name})
    add_test(NAME ${test_name} COMMAND ${python} ${script} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
    m31_test_settings(${test_name} ${area} 600)
  endforeach()
endforeach()
set_property(TEST constellation/turns_test constellation/remote_calls_test constellation/attached_test
             APPEND PROPERTY LABELS runtime) # under tsan, too
set_tests_properties(constellation/network_test constellation/sessions_test PROPERTIES PROCESSORS 1) # they mostly wait
set_tests_properties(constellation/attached_test PROPERTIES TIMEOUT 1800) # two whole suites
if(TEST architecture/lint_test) # grows with every file that is added
  set_tests_properties(architecture/lint_test PROPERTIES TIMEOUT 1800)
endif()

# With every function compiled from its first instruction on.
add_test(NAME lang/programs_test_compiled COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/lang/programs_test.py WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
m31_test_settings(lang/programs_test_compiled lang 600)
set_property(TEST lang/programs_test_compiled APPEND PROPERTY ENVIRONMENT M31_JIT=now)

# Torment: the same programs with every slice of every fibril in another process, and with fibrils that are killed at random
# suspensions and restarted while the answers of drivers come late and in another order. Counts stay exact.
if(TORMENT)
  foreach(script lang/programs_test demo/figure2_test)
    foreach(way elsewhere restarted)
      if(way STREQUAL elsewhere)
        set(settings "M31_TORMENT_PEER=1")
      else()
        set(settings "M31_TORMENT_KILL=7;M31_TORMENT_DELAY=3")
      endif()
      add_test(NAME ${script}_${way} COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/${script}.py
               WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
      m31_test_settings(${script}_${way} torment 900)
      set_property(TEST ${script}_${way} APPEND PROPERTY ENVIRONMENT "${settings}")
    endforeach()
  endforeach()
endif()

# Every header compiles alone: one translation unit that holds nothing but the header, twice.
file(GLOB_RECURSE headers CONFIGURE_DEPENDS
     ${CMAKE_SOURCE_DIR}/kernel/*.h ${CMAKE_SOURCE_DIR}/store/*.h ${CMAKE_SOURCE_DIR}/runtime/*.h
     ${CMAKE_SOURCE_DIR}/shell/*.h ${CMAKE_SOURCE_DIR}/jupyter/*.h ${CMAKE_SOURCE_DIR}/agent/*.h)
set(alone_sources)
foreach(header ${headers})
  file(RELATIVE_PATH relative ${CMAKE_SOURCE_DIR} ${header})
  string(MAKE_C_IDENTIFIER ${relative} unit)
  set(unit_cc ${CMAKE_BINARY_DIR}/generated/alone/${unit}.cc)
  set(unit_text "#include \"${relative}\"\n#include \"${relative}\"\n")
  set(before "")
  if(EXISTS ${unit_cc})
    file(READ ${unit_cc} before)
  endif()
  if(NOT before STREQUAL unit_text)
    file(WRITE ${unit_cc} "${unit_text}")
  endif()
  list(APPEND alone_sources ${unit_cc})
endforeach()
if(alone_sources AND NOT SANITIZE)
  add_library(m31_headers_alone OBJECT EXCLUDE_FROM_ALL ${alone_sources})
  target_compile_options(m31_headers_alone PRIVATE -O0)
  add_test(NAME architecture/headers_compile_alone
           COMMAND ${CMAKE_COMMAND} --build ${CMAKE_BINARY_DIR} --target m31_headers_alone)
  m31_test_settings(architecture/headers_compile_alone architecture 600)
endif()

# The benchmarks' yardsticks are built on request: ninja m31_bench.
file(GLOB bench_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/bench/*.cc)
add_custom_target(m31_bench)
foreach(source ${bench_sources})
  get_filename_component(bench_name ${source} NAME_WE)
  add_executable(${bench_name} EXCLUDE_FROM_ALL ${source})
  target_compile_options(${bench_name} PRIVATE -O3 -march=native)
  target_link_libraries(${bench_name} PRIVATE Threads::Threads)
  if(bench_name MATCHES "^store_")
    target_link_libraries(${bench_name} PRIVATE m31_store sqlite3)
    if(M31_STATIC)
      target_link_options(${bench_name} PRIVATE -no-pie)
    endif()
  endif()
  if(bench_name STREQUAL "yardstick_curve")
    target_link_libraries(${bench_name} PRIVATE zmq)
  endif()
  add_dependencies(m31_bench ${bench_name})
endforeach()
if(TARGET m31sh)
  add_dependencies(m31_bench m31sh m31_sim m31_fuzz_jit)
endif()
