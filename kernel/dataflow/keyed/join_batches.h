// The rows of the second table of a join are packed in batches while it is read. Mappers hand those over, and the
// index is made of them in the end (join_index.h).
//
// The bytes of a batch are the words of its rows, and then one RowSummary for each row. A row has a RowHead, its key,
// and the cells of those columns that are not None throughout the batch.
#pragma once

#include <cstdint>

#include "kernel/dataflow/keyed/join_keys.h"
#include "kernel/dataflow/keyed/packed_values.h"

namespace m31::dataflow {

struct RowHead {
  std::uint64_t size : 24, key_size : 8;  // These count words, without the head.
  std::uint64_t batch : 32;               // It is only set in the index.
};

struct RowSummary {
  static constexpr unsigned offset_bits = 22, hash_bits = 40;
  std::uint64_t offset : offset_bits;
  std::uint64_t is_gap : 1;           // The key is missing, and matches nothing.
  std::uint64_t is_missing_word : 1;  // The key is NA or its like, which is not missing among strings.
  std::uint64_t hash : hash_bits;     // These are the upper bits of the key's hash.
};

// These are the fields of the record in share/m31/rows.m31.
struct JoinBatch : vm::Object {
  Slot bytes;
  std::uint64_t count;
  Slot unpacked;  // These are the keys and cells that could not be packed.
  Slot names, stored_names;
  Slot sample;  // This is the first key that is not missing, or None.
  std::uint64_t has_non_strings, has_ints, has_codes;
  Slot key_kinds;  // This has the first key for each result of types_of_join_key.
};

// Appends batches with these rows to the list `batches`. `table` has a list of cells for each column, and `keys` a key
// for each row. All three are roots. Only a full join has to keep the rows whose keys have gaps. May collect.
void pack_batches(vm::Fibril& fibril, const types::Type* batch_type, Slot& batches, const Slot& keys, const Slot& table,
                  bool keeps_gaps);
// This is the same for a list of rows, whose items have the static type `item`. It returns false and appends nothing
// unless the list is packed here, or its rows are records of Anys that have one type.
bool pack_batches_of_rows(vm::Fibril& fibril, const types::Type* batch_type, Slot& batches, const Slot& keys,
                          const types::Type* item, const Slot& rows, bool keeps_gaps);

Slot bytes_of_words(vm::Heap& heap, std::span<const Slot> words);

}  // namespace m31::dataflow
