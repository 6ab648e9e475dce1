// The rows of a distant table are KeyedRecords. Each has the words of a JoinBatch, so its cells are never unpacked on
// the way from one index to another. It also has what a batch keeps beside those words: a hash of the names of the
// stored columns, which is its shape, and the values that could not be packed.
#pragma once

#include <string>
#include <string_view>

#include "kernel/dataflow/keyed/join_batches.h"
#include "kernel/dataflow/sorting/flat_values.h"

namespace m31::dataflow {

inline std::uint32_t shard_hash(std::uint64_t hash_of_key) { return hash_of_key >> 32; }

// Returns a part (kernel/dataflow/splits/parcels.h). Values that cannot leave the heap are appended to the list `kept`.
// Both slots are roots. May collect.
std::string records_of_batches(vm::Heap& heap, const Slot& batches, Slot& kept);

// These are the first fields of a rows._Shards.
struct ShardFacts : vm::Object {
  Slot table;
  std::uint64_t id;
  Slot shapes, stored_names, kept;
};

// Returns a list of batches, whose rows have all stored columns. `facts` is a root. May collect. Throws vm::LimitPassed
// if the records are malformed.
Slot batches_of_records(vm::Heap& heap, const types::Type* batch_type, const Slot& facts, FlatTypes& types,
                        std::string_view records);

}  // namespace m31::dataflow
