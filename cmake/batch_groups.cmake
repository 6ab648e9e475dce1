# Says which files are compiled together, and how much the release build optimises them (see batches.cmake).
#
# A group joins folders that use the same headers and templates. It should compile in about a minute and in 1.5 GiB. Code that runs for
# each row, message or record is hot. Code that runs once for a cell or a split, or that waits for another process, is cold.
# The first pattern that matches the beginning of a file's path decides. A folder in no group is a hot batch by itself.
set(M31_OPTIONS_FOR_hot -O2)
# A large batch can use up the default budget for inlining, and then even calls the functions that hash a short key.
set(M31_OPTIONS_FOR_hottest -O2 --param=inline-unit-growth=100)
# Loops over whole columns need vector instructions.
set(M31_OPTIONS_FOR_vectorised -O2 -fvect-cost-model=dynamic -funswitch-loops)
# These passes take much of the remaining time in large functions.
set(M31_OPTIONS_FOR_cold -O1 -fno-inline-functions-called-once -fno-ipa-modref -fno-lifetime-dse -fno-tree-pta)
# This compiles faster than -O0, because it drops the many small functions of the standard library early.
set(M31_OPTIONS_FOR_test -Og)

# In kernel/code, `Op` is an instruction for the first group, and a node of the core tree for the second.
m31_batch_group(bytecode cold "kernel/code/(assemble|code|dump|exact_sum_code|guards|operations|register_types|symbols|text_switch)")
m31_batch_group(passes cold kernel/code/)
m31_batch_group(inference cold "kernel/checker/(advice|calls|flows|infer)/")
m31_batch_group(checker cold "kernel/(checker|assist|shipping)/")
m31_batch_group(syntax cold "kernel/(syntax|types|quoting)/")
m31_batch_group(vectors vectorised kernel/dataflow/splits/vector_run kernel/dataflow/sums/block_terms kernel/data/decimal
                kernel/dataflow/kept/natives_arithmetic)
m31_batch_group(data hot "kernel/(data|calendar)/")
# natives_freq.cc names the slots of its state as natives_order.cc does.
m31_batch_group(text hot "kernel/words/(text|streams|regex)/" kernel/words/natives_freq)
m31_batch_group(columns hot kernel/formats/columns/ kernel/dataflow/sums/ "kernel/dataflow/.*/natives_(carry|read_ahead|saving|stream_parts)")
m31_batch_group(kept hottest kernel/dataflow/kept/ kernel/formats/segments/)
m31_batch_group(parquet vectorised kernel/formats/parquet/)
m31_batch_group(formats hot kernel/formats/ "kernel/words/(csv|json)/" kernel/dataflow/typed/)
m31_batch_group(keyed hottest "kernel/dataflow/(keyed|partitions|shards|sorting)/")
m31_batch_group(flows cold kernel/dataflow/ kernel/words/natives_plot kernel/words/outline/)

m31_batch_group(store hot store/)

m31_batch_group(transport hot runtime/base/ runtime/cluster/wire/)
m31_batch_group(cluster cold runtime/cluster/)
m31_batch_group(scheduler hot "runtime/execution/(scheduler|channels|fibrils)/")
m31_batch_group(mappers cold "runtime/execution/(mappers|depots)/")
m31_batch_group(execution cold runtime/execution/ runtime/isolation/)
m31_batch_group(store-drivers hot "runtime/drivers/(store|sources)/")
m31_batch_group(network-drivers cold "runtime/drivers/(http|objects|publish|saving)/")
m31_batch_group(table-drivers cold "runtime/drivers/(parquet|tables)/")
m31_batch_group(drivers cold runtime/drivers/)
m31_batch_group(remote-sessions cold "runtime/sessions/(remote|services)/")
m31_batch_group(sessions cold runtime/sessions/)
m31_batch_group(shards hot runtime/shared_store/shards/)
m31_batch_group(shard-services cold runtime/shared_store/replica/shards/)
m31_batch_group(replica cold runtime/shared_store/replica/)
m31_batch_group(store-client cold runtime/shared_store/)

m31_batch_group(tools cold "shell/(tools|lsp|top)/")
m31_batch_group(shell cold shell/)
m31_batch_group(kubernetes cold agent/kubernetes/)
m31_batch_group(agent cold agent/)
m31_batch_group(jupyter cold jupyter/)

m31_batch_group(tests-language test "tests/kernel/(assist|checker|code|jit|shipping|vm)/")
m31_batch_group(tests-syntax test tests/kernel/syntax/)
m31_batch_group(tests-words test "tests/kernel/(words|formats|dataflow)/")
m31_batch_group(tests-data test tests/kernel/)
m31_batch_group(tests-drivers test tests/runtime/drivers/)
m31_batch_group(tests-cluster test "tests/runtime/(base|cluster)/")
m31_batch_group(tests-execution test tests/runtime/)
foreach(folder store shell jupyter)
  m31_batch_group(tests-${folder} test tests/${folder}/)
endforeach()
# The simulators and fuzzers do much of their work in their own code.
foreach(folder replica sim jit fuzz states)
  m31_batch_group(tests-${folder} cold tests/${folder}/)
endforeach()
