// Partition: the records whose hashes begin with the same bits, in the order of their positions. It can be read many
// times. Everything here runs in jobs, and throws ScratchFailure.
#pragma once

#include <cstdint>
#include <queue>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "kernel/dataflow/partitions/block_store.h"
#include "kernel/dataflow/partitions/keyed_records.h"

namespace m31::dataflow {

struct HashPrefix {
  std::uint64_t first = 0;  // This is the lowest hash that has it.
  unsigned bits = 0;

  std::uint64_t end() const { return first + (std::uint64_t{1} << (KeyedRecord::hash_bits - bits)); }
};

struct Partition {
  std::vector<BlockStore::Block> blocks;
  std::uint64_t bytes = 0;
  HashPrefix prefix;
  // A majority vote by size (Boyer and Moore). The records with this hash have at least `lead` bytes.
  std::uint32_t leading_hash = 0;
  std::int64_t lead = 0;

  bool is_mostly_one_key() const { return 2 * static_cast<std::uint64_t>(lead) > bytes; }
  // Returns how many more bits would divide it into partitions of about this size, or 0 if that gains nothing.
  unsigned bits_to_divide(std::size_t wanted_bytes) const;
};

// Sends each record to one of several new partitions.
class Divider {
 public:
  static constexpr unsigned first_bits = 8, later_bits_max = 6;

  Divider(BlockStore& store, HashPrefix common, unsigned bits);
  void add(const KeyedRecord& record);
  void add_all(std::string_view block);
  void take(BlockStore::Block block);  // Adds its records, and discards it.
  std::vector<Partition> finish();     // None of them is empty, and they are in the order of their hashes.

 private:
  void end_block(std::size_t number);

  BlockStore& store_;
  const unsigned unused_bits_;
  std::string buffer_;
  std::vector<Partition> partitions_;
  std::vector<RecordBytes> open_blocks_;
};

// Reads the records of one or more partitions in the order of their positions.
class PartitionReader {
 public:
  PartitionReader(const BlockStore& store, std::span<const Partition* const> partitions);
  std::string_view next_block();  // It is empty at the end, and valid until the next call.

 private:
  struct Cursor {
    std::span<const BlockStore::Block> blocks;
    std::string buffer;
    std::string_view unread;
    KeyedRecord record;
  };
  std::string_view next_block_of(Cursor& cursor) const;
  void advance(std::size_t cursor);

  const BlockStore& store_;
  std::vector<Cursor> cursors_;
  std::size_t started_count_ = 0;
  using Head = std::pair<std::uint64_t, std::size_t>;  // This is a position, and the number of its cursor.
  std::priority_queue<Head, std::vector<Head>, std::greater<>> heads_;
  RecordBytes merged_;
};

}  // namespace m31::dataflow
