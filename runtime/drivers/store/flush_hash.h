// FlushHash: the hash of what a flush writes, by which the store notices a repeated flush that differs. It does not
// depend on the order of the records, because that changes when they come from another process.
#pragma once

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <cstdint>
#include <span>
#include <string_view>

#include "runtime/drivers/store/write_buffer.h"

namespace m31::runtime {

inline std::uint64_t hash_of_key(std::uint32_t space, std::string_view key) {
  return XXH3_64bits_withSeed(key.data(), key.size(), space);
}

class FlushHash {
 public:
  explicit FlushHash(std::span<const Flush::Names> spaces) {
    for (const Flush::Names& names : spaces) {
      mix(names.name);
      for (const std::string& attribute : names.attributes) mix(attribute);
    }
  }

  // `removal` is 1 if the record is replaced, and 2 if it is deleted.
  void begin_record(std::uint64_t key_hash, unsigned removal) {
    earlier_ += record_;
    record_ = key_hash + removal;
  }
  void add(std::uint32_t attribute, std::int64_t sum) {
    record_ = XXH3_64bits_withSeed(&sum, sizeof sum, record_ + attribute * attribute_factor);
  }
  void assign(std::uint32_t attribute, std::string_view encoded) {
    record_ = ~record_ + attribute * attribute_factor;
    mix(encoded);
  }
  std::uint64_t value() const { return earlier_ + record_; }

 private:
  static constexpr std::uint64_t attribute_factor = 4;  // The two lowest bits are for the removal.
  void mix(std::string_view text) { record_ = XXH3_64bits_withSeed(text.data(), text.size(), record_); }

  std::uint64_t earlier_ = 0, record_ = 0;
};

}  // namespace m31::runtime
