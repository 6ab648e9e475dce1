// Increments: the writes of a large buffer that only adds, kept in their encoded form (write_buffer_codec.cc). The
// entries are divided into parts by the hashes of their keys, so each part of many flushes can be added up by its own
// thread, and only the sums become commands (increment_sums.h). It is immutable.
#pragma once

#include <array>
#include <memory>
#include <optional>
#include <string>

#include "runtime/drivers/store/write_buffer.h"

namespace m31::runtime {

// What precedes the entries of an encoded buffer.
struct WritesHead {
  std::vector<store::Author> authors;
  std::vector<Flush::Names> spaces;

  // Unless `node` is empty, it becomes the node of all authors.
  static std::optional<WritesHead> read(std::string_view& bytes, std::string_view node);
};

class Increments {
 public:
  static constexpr std::size_t part_bits = 5, part_count = 1 << part_bits, entries_min = 1024;
  static std::size_t part_of(std::uint64_t key_hash) { return key_hash >> (64 - part_bits); }

  // Returns null unless the bytes are well formed, have enough entries, only add, and are in the order of their parts.
  static std::shared_ptr<const Increments> read(std::string_view encoded, std::string_view node);

  const WritesHead& head() const { return head_; }
  std::string_view part(std::size_t number) const {
    return std::string_view(entries_).substr(starts_[number], starts_[number + 1] - starts_[number]);
  }
  std::size_t entry_count() const { return entry_count_; }
  std::size_t key_bytes() const { return key_bytes_; }
  std::uint64_t hash() const { return hash_; }  // WriteBuffer::take gives the same one.

 private:
  WritesHead head_;
  std::string entries_;
  std::array<std::size_t, part_count + 1> starts_{};
  std::size_t entry_count_ = 0, key_bytes_ = 0;
  std::uint64_t hash_ = 0;
};

}  // namespace m31::runtime
