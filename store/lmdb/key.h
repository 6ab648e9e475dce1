// Memcomparable keys: values as bytes whose order (memcmp) is the order of data::compare, and of which none is the
// beginning of another of the same type. Integers in keys are big-endian.
//
//   Bool 1 | Int, Duration 8, sign bit flipped | Float 8, IEEE order, one NaN last, no -0.0
//   String, Bytes: 00 as 00 ff, ended by 00 01 | tuple, record, range: parts in order
//   List: 01 item ... 00 | Map: 01 key value ... 00, entries by key | sum type: constructor 4, fields
//   union, Any: 00 for None, else 01, the held type's text as a String, value
//
// LMDB allows keys of 511 bytes, so a component over its budget becomes its first 224 bytes and a 16-byte hash of the whole;
// the record holds the whole, and whoever finds it by such a key compares that.
#pragma once

#include <bit>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

#include "kernel/data/datum.h"

namespace m31::store {

inline constexpr std::size_t component_bytes_max = 240;
inline constexpr std::size_t component_prefix_bytes = 224;

void append_u32(std::uint32_t value, std::string& to);
void append_u64(std::uint64_t value, std::string& to);
// As it lies in memory: for what is no key.
inline void write_u64(std::uint64_t value, std::string& to) { to.append(reinterpret_cast<const char*>(&value), sizeof value); }

// REQUIRES: as many bytes.
template <class Number>
Number read_big_endian(std::string_view bytes) {
  Number value = 0;
  std::memcpy(&value, bytes.data(), sizeof value);
  return std::byteswap(value);
}
inline std::uint32_t read_u32(std::string_view bytes) { return read_big_endian<std::uint32_t>(bytes); }
inline std::uint64_t read_u64(std::string_view bytes) { return read_big_endian<std::uint64_t>(bytes); }

// The first bytes as a number: keys whose heads differ are in the order of those.
inline std::uint64_t head_of(std::string_view key) {
  if (key.size() >= 8) return read_u64(key);
  char head[8] = {};
  key.copy(head, sizeof head);
  return read_u64({head, sizeof head});
}

void append_int_key(std::int64_t value, std::string& to);
void append_text_key(std::string_view text, std::string& to);
// Without a budget. REQUIRES: data::fits(type, value).
void append_key(const types::Type* type, const data::Datum& value, std::string& to);

// The length of the component that `bytes` begin with. 0 where that cannot be told: it may have been cut to its budget, or is of a
// type that has no ranges.
std::size_t component_bytes(const types::Type* type, std::string_view bytes);

// Cuts what was appended to `key` from `begin` on to the budget of a component.
void apply_budget(std::string& key, std::size_t begin);

// [part 4][branch 4][key]: where a record stands.
std::string record_key(std::uint32_t first_partition, std::uint32_t partitions, const types::Type* key_type,
                       const data::Datum& key);
void append_record_key(std::uint32_t first_partition, std::uint32_t partitions, const types::Type* key_type,
                       const data::Datum& key, std::string& to);
inline constexpr std::size_t record_key_prefix_bytes = 8;
std::string partition_prefix(std::uint32_t partition);   // what its record keys begin with
// These convert between that and [part 4][key], the form in which other databases name a record or a file. REQUIRES: the prefix is there.
std::string short_key(std::string_view record_key);
std::string long_key(std::string_view short_key);

// [space 4][run 4][attribute 2][value]: what index entries of one value begin with; [part 4][key] follows.
void write_index_prefix(std::uint32_t space, std::uint32_t run, std::uint16_t attribute, char* to);
inline constexpr std::size_t index_prefix_bytes = 10;

}  // namespace m31::store
