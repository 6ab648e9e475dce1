// The native functions that fetch rows of a distant table, in the owner or in a mapper. Their first arguments are the
// table's handle and its rows._Shards. They return a list with one list of batches, or with none if the rows are too
// many. If a shard is lost, the owner has it made again, and a mapper gives up its split.
#pragma once

#include "kernel/dataflow/shards/row_records.h"
#include "kernel/dataflow/shards/sharded_table.h"

namespace m31::dataflow {

NativeStatus fetch_rows_of_keys(NativeCall& call);   // Further args: a list of keys, the table's first key.
NativeStatus fetch_rows_of_shard(NativeCall& call);  // Further args: the number of a shard.

}  // namespace m31::dataflow
