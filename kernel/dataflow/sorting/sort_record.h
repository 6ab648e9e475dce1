// The records of an external sort. Each is the size of its key, the size of its value, the key and the value. Keys are
// compared as bytes. A block is a sequence of whole records.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "kernel/dataflow/sorting/record_bytes.h"

namespace m31::dataflow {

enum class SortOrder : std::uint8_t {
  ascending,   // Records with equal keys keep their order.
  descending,  // They do here too.
  backwards,   // This is the exact reverse of `ascending`.
};

struct SortRecord {
  std::string_view key, value;
  std::string_view whole;  // After take_from, this is the record with its sizes.

  void append_to(std::string& block) const {
    char sizes[2 * data::varint_bytes_max];
    block.append(sizes, data::write_varint(value.size(), data::write_varint(key.size(), sizes)) - sizes);
    block += key;
    if (!value.empty()) block += value;
  }

  // Takes the first record off a block. Returns false if there is no whole one.
  [[gnu::always_inline]] bool take_from(std::string_view& block) {
    std::uint64_t key_size = 0, value_size = 0;
    const char* const begin = block.begin();
    if (!take_varint(block, key_size) || !take_varint(block, value_size)) return false;
    if (key_size > block.size() || value_size > block.size() - key_size) return false;
    key = {block.begin(), key_size};
    value = {block.begin() + key_size, value_size};
    block.remove_prefix(key_size + value_size);
    whole = {begin, block.begin()};
    return true;
  }
};

}  // namespace m31::dataflow
