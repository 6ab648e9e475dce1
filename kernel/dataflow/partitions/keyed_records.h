// The records of partitions. Each has a hash of its key, a position, and then the key and a value as flat bytes
// (kernel/dataflow/sorting/flat_values.h). They mean the same in every process, and nothing here knows where they are
// kept.
#pragma once

#include <cstdint>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>

#include "kernel/dataflow/partitions/record_columns.h"

namespace m31::dataflow {

struct KeyedRecord {
  static constexpr unsigned hash_bits = 32;
  std::uint32_t hash = 0;
  std::uint64_t position = 0;  // The owner numbers the records as it commits them. Until then, this is 0.
  std::string_view bytes;

  std::size_t size_max() const { return sizeof hash + 2 * data::varint_bytes_max + bytes.size(); }
  [[gnu::always_inline]] void append_to(RecordBytes& block) const {
    block.add_varint(bytes.size());
    block.add_varint(position);
    block.add(hash);
    block.add_text(bytes);
  }
  // Takes the first record off a block. Returns false if there is no whole one.
  [[gnu::always_inline]] bool take_from(std::string_view& block) {
    std::uint64_t size = 0;
    if (!take_varint(block, size) || !take_varint(block, position)) return false;
    if (block.size() < sizeof hash || size > block.size() - sizeof hash) return false;
    std::memcpy(&hash, &block.front(), sizeof hash);
    bytes = {block.begin() + sizeof hash, size};
    block.remove_prefix(sizeof hash + size);
    return true;
  }
};

// Values that take more than this as flat bytes share something large, which each record would repeat.
std::size_t flat_bytes_max_of(const vm::Fibril& fibril);

class RecordWriter {
 public:
  // `hash` is that of a PackedKey. Returns false and adds nothing if the key or the value has to stay in the heap, or
  // if the records would pass `bytes_max`.
  bool add(std::uint64_t hash, vm::Held key, const RecordColumns& columns, std::size_t at, std::size_t bytes_max);
  std::size_t size() const { return block_.size(); }
  void clear() { block_.clear(); }
  // Returns a part, which is the types that its records name, and the records. It is empty if there are none.
  std::string take_part();

 private:
  FlatTypes types_;
  RecordBytes block_, record_;
};

// Adds the types of a part to `types`, and returns its records. Returns nothing if it is malformed.
std::optional<std::string_view> records_of_part(std::string_view part, FlatTypes& types);

}  // namespace m31::dataflow
