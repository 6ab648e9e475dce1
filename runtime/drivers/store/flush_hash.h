// FlushHash: the hash of what a flush writes, by which the store notices a repeated flush that differs. It does not
// depend on the order of the records, because that changes when they come from another process.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "runtime/drivers/store/write_buffer.h"

namespace m31::runtime {

std::uint64_t hash_of_key(std::uint32_t space, std::string_view key);

class FlushHash {
 public:
  explicit FlushHash(std::span<const Flush::Names> spaces);

  // `removal` is 1 if the record is replaced, and 2 if it is deleted.
  void begin_record(std::uint64_t key_hash, unsigned removal) {
    earlier_ += record_;
    record_ = key_hash + removal;
  }
  void add(std::uint32_t attribute, std::int64_t sum);
  void assign(std::uint32_t attribute, std::string_view encoded);
  std::uint64_t value() const { return earlier_ + record_; }

 private:
  void mix(std::string_view text);

  std::uint64_t earlier_ = 0, record_ = 0;
};

}  // namespace m31::runtime
