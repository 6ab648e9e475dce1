# Registers tests with ctest, and labels each with the tier of `./m31 test` that runs it in this build (docs/internals/testing.md).
# The patterns below are matched against the beginning of a test's name. A new test is in the tier `quick` unless one says otherwise.

# In the release build, the first of these lists that matches decides.
set(release_quick constellation/local)
# Every change has to pass these, so they must not need a downloaded server or a fast machine.
set(release_distributed demo/demo_test constellation/sample_of_
    "constellation/(boundaries|earlier_cells|lineage|turns|turn_calls|groups|remote_calls|steering|slices|residents|agent_cuts|agent_programs|node_flows|store_kills|linearizable|persisted|secrets|services)_test$"
    "constellation/(backups|durable_(names|kills|logs|programs|streams|golden|jobs|tasks))_test$" "store/golden_(cases|homes|retyped|services|spaces)")
set(attached_sample "constellation/attached/cli/(ask|sh_terminal|pipes|scripts|modules|interrupt)_test")
set(release_all "[^ ]*_long$" jupyter/notebook_test jupyter/lab_test serve/browser_test observe/outside_tools_test tables/pyarrow_test tables/parquet_peers_test constellation/attached/)
set(release_ci "[^ ]*(_full|_packed|/planted_test)$" lint/ architecture/headers constellation/ demo/kill editors/ kubernetes/ flows/minio tables/deltalake tables/database_servers jupyter/tools jupyter/conformance packaging/ "python/(clusters|install|notebook|packages)" serve/nginx_test "store/golden_shared_(services|spaces)")

# In the release build, these tests run with M31_SHORT=1, and with the number after the colon as M31_TEST_ROUNDS.
# `ci` runs each without those settings, as NAME_full. These are whole names, not patterns.
set(shortened
    constellation/agent_cuts_test:24 constellation/backups_test constellation/boundaries_test:6 constellation/durable_kills_test constellation/durable_logs_test:5 constellation/persisted_test:1
    cli/bombs_test cli/checker_bombs_test cli/http_test cli/long_session_test cli/memory_test cli/sealed_escapes_test cli/world_test
    architecture/build_test cli/streams_test cli/workflow_test:8 docs/examples_test
    flows/cuts_test:150 flows/objects_test flows/partitions_test:30 flows/resumed_summaries_test flows/scratch_test flows/sorting_test
    flows/batch_lookups_test:9000 flows/little_memory_test flows/object_tables_test flows/whole_tables_test:3 tables/delta_test tables/folders_test
    flows/spellings_test:3 flows/summaries_test:30 flows/typed_flows_test:3 flows/typed_operators_test:10 flows/typed_skipping_test:20 flows/vector_steps_test:8000
    fuzz/programs_test:300 jit/compiled_test:1500 jupyter/kernel_test kernel/data/compact_fuzz_test:100000 kernel/vm/heap_test:3
    lang/as_cells_test lang/generated_test:1000 lang/notebooks_test:40 lang/programs_test lang/programs_test_compiled python/values_test:60
    replica/block_simulation_test:8 replica/restores_test:12 replica/shard_simulation_test:15 replica/shard_twins_test:3 replica/simulation_test:30 sim/simulator_test:400
    states/forged_test:30 store/failures_test
    tables/fetched_parquet_test:4 tables/formats_test tables/formats_test_split tables/kept_test:2 tables/missing_cells_test:6 tables/oracle_test:90
    tables/parquet_test tables/pruning_test tables/round_trips_test:3 tables/streaming_test_split)

# The other builds run these in `./m31 test ci`, and the rest in `./m31 test all`. The rest of `tsan` has the label `named`, and only
# runs in `./m31 test tsan NAME`.
set(torment_ci allocations/ kernel/ store/ runtime/ "replica/(damaged_logs|full_store|fuzz|raft_log|restores|scenarios|shard_scenarios|shard_twins|voters)" shell/ lang/ "flows/(cuts|keyed_sums|partitions|read_once|scratch|sorting|spellings|summaries|text_tools|programs|typed)" tables/answers tables/kept tables/oracle tables/saving tables/windows fuzz/ jit/ sim/ states/ demo/figure2 "cli/(failed_steps|list_index|long_session|moving_fibrils|parallel|session_model|tasks)" "python/(frames|functions|session|values)" "constellation/(mapped_programs|turns|remote_calls|parquet_flows|persisted|exchange(_saving|_joins)?_test|many_nodes|steering|random_steering|residents|secrets|services|moved_loops|durable_(names|kills|streams|jobs|servers))")
# This one takes minutes, and `ci` has the same programs interpreted, and the tests of jit/, in that build.
set(torment_all lang/programs_test_compiled)
set(tsan_ci runtime/ store/ "flows/(cuts|objects|partitions|sandboxes|scratch|sorting|summaries|programs|typed_flows)" tables/parquet_test tables/fetched_parquet tables/kept tables/saving cli/moving_fibrils cli/tasks "python/(functions|session)" "constellation/(mapped_programs|turns|remote_calls|agent_flows|parquet_flows|persisted|exchange(_saving|_joins)?_test|random_steering|residents|services)" "constellation/attached/cli/(ask|sh_terminal)_test")
# These have one thread, so ThreadSanitizer has nothing to find in them.
set(tsan_never "store/(entries|index_runs|key|model|preallocation|search|sorted_cursor)_test")

# `./m31 test aarch64` runs these under an emulator. The other tests of that build have the label `named`.
set(aarch64_ci kernel/ lang/)
# These have the label `named`, and `./m31 test aarch64` or `./m31 test kubernetes` prepares and runs them.
set(release_named platforms/ kubernetes/real_node)

# These would only repeat the release build's work, or take hours, under a sanitizer.
set(release_only "[^ ]*_long$" lint/ "architecture/(build|gate|summary|determinism|required)" editors/ kubernetes/ packaging/ platforms/ "python/(clusters|install)" store/golden store/clock)

# These use every core by themselves.
set(serial kubernetes/ lint/lint architecture/headers "constellation/(agent_oracle|exchange_scale|same_output)")
# These start first, so that no core is idle while the last of them runs.
set(slow "[^ ]*_long$" lang/programs runtime/drivers/parse "cli/(bombs|streams|world)_test_full" "demo/(demo|kill)" store/golden_homes constellation/sliced_output tty/editor jupyter/)
# These mostly wait, so that more of them can run at a time.
set(waiting "constellation/(network|sessions|routes|many_members|slurm|launchers|spread_spaces|store_faults|store_repairs|stored_blocks|backups|maintenance|operator|services|shared_services|durable_(servers|jobs|logs|moves|names|kills|streams))"
    "cli/(program_signals|sh_limits|streams)" flows/object "jupyter/(sequences|widgets|xeus)" "observe/(exports|top)" serve/limits
    "store/golden_(cases|homes|replicas|retyped|services|shared_services|spaces|shared_spaces)" "tty/(editor|prompt|resize|transcripts)")

set(test_environment
    M31_BUILD_DIR=${CMAKE_BINARY_DIR} M31_SOURCE_DIR=${CMAKE_SOURCE_DIR} AWS_EC2_METADATA_DISABLED=true
    ASAN_OPTIONS=detect_stack_use_after_return=0:abort_on_error=0
    UBSAN_OPTIONS=print_stacktrace=1
    TSAN_OPTIONS=halt_on_error=1:second_deadlock_stack=1)

# This limit only ends a test that hangs.
set(test_timeout_s 600)
if(SANITIZE)
  set(test_timeout_s 2400)
endif()
if("$ENV{M31_PATIENCE}" MATCHES "^[0-9]+$")
  math(EXPR test_timeout_s "${test_timeout_s} * $ENV{M31_PATIENCE}")
endif()

foreach(list release_quick release_distributed release_all release_ci release_named aarch64_ci torment_ci torment_all tsan_ci tsan_never release_only serial slow waiting)
  list(JOIN ${list} "|" alternatives)
  set(${list} "^(${alternatives})")
endforeach()

# Sets VAR to the tier of a test in this build, or to nothing if this build does not run it.
function(m31_tier var name)
  set(tier all)
  if(NOT M31_HAS_MACHINE_CODE AND name MATCHES "^jit/|_compiled$" OR NOT M31_HAS_JUPYTER AND name MATCHES "^jupyter/")
    set(tier "")
  elseif(CMAKE_CROSSCOMPILING)
    set(tier named)
    if(name MATCHES "${aarch64_ci}" AND NOT name MATCHES "_long$")
      set(tier ci)
    endif()
  elseif(M31_STATIC)
    if(name MATCHES "${release_named}")
      set(tier named)
    elseif(name MATCHES "${release_quick}")
      set(tier quick)
    elseif(name MATCHES "${release_distributed}")
      set(tier distributed)
    elseif(name MATCHES "${attached_sample}")
      set(tier ci)
    elseif(name MATCHES "${release_all}")
      set(tier all)
    elseif(name MATCHES "${release_ci}")
      set(tier ci)
    else()
      set(tier quick)
    endif()
  elseif(name MATCHES "${release_only}")
    set(tier "")
  elseif(name MATCHES "^constellation/attached/" AND NOT name MATCHES "${tsan_ci}")
    set(tier "")
  elseif(SANITIZE STREQUAL "thread")
    set(tier named)
    if(name MATCHES "${tsan_ci}" AND NOT name MATCHES "${tsan_never}")
      set(tier ci)
    endif()
  elseif(TORMENT AND name MATCHES "${torment_ci}" AND NOT name MATCHES "${torment_all}")
    set(tier ci)
  endif()
  set(${var} "${tier}" PARENT_SCOPE)
endfunction()

# m31_test(NAME COMMAND word... [ENVIRONMENT setting...])
# m31_test(NAME SCRIPT script [THROUGH script] [ARGUMENTS word...] [ENVIRONMENT setting...]), with scripts below tests/ and without .py
function(m31_test name)
  cmake_parse_arguments(PARSE_ARGV 1 A "" "SCRIPT;THROUGH" "COMMAND;ARGUMENTS;ENVIRONMENT")
  m31_tier(tier ${name})
  if(NOT tier)
    return()
  endif()
  set(entry ${shortened})
  list(FILTER entry INCLUDE REGEX "^${name}(:|$)")
  if(entry AND tier MATCHES "quick|distributed" AND NOT DEFINED ENV{M31_TEST_ROUNDS})
    m31_test(${name}_full ${ARGN})
    list(APPEND A_ENVIRONMENT M31_SHORT=1)
    if(entry MATCHES ":([0-9]+)$")
      list(APPEND A_ENVIRONMENT M31_TEST_ROUNDS=${CMAKE_MATCH_1})
    endif()
  endif()
  if(A_SCRIPT)
    set(A_COMMAND ${python} tests/${A_SCRIPT}.py)
    if(A_THROUGH)
      set(A_COMMAND ${python} tests/${A_THROUGH}.py ${A_SCRIPT})
    endif()
    # Only with -v does unittest print why it skips a case, which the summary needs.
    file(STRINGS ${A_SCRIPT}.py uses_unittest REGEX "unittest\\.main\\(")
    if(uses_unittest)
      list(APPEND A_COMMAND -v)
    endif()
  endif()
  add_test(NAME ${name} COMMAND ${A_COMMAND} ${A_ARGUMENTS} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set(environment ${test_environment} ${A_ENVIRONMENT})
  set(timeout_s ${test_timeout_s})
  if(name MATCHES "_long$|${serial}")
    math(EXPR timeout_s "6 * ${timeout_s}")
  endif()
  set_tests_properties(${name} PROPERTIES LABELS ${tier} TIMEOUT ${timeout_s} PROCESSORS 2 ENVIRONMENT "${environment}")
  if(name MATCHES "${slow}")
    set_tests_properties(${name} PROPERTIES COST 1000)
  endif()
  if(name MATCHES "${waiting}")
    set_tests_properties(${name} PROPERTIES PROCESSORS 1)
  elseif(name MATCHES "${serial}")
    set_tests_properties(${name} PROPERTIES RUN_SERIAL ON)
  endif()
endfunction()
