#include "runtime/drivers/store/flush_hash.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace m31::runtime {

namespace {
constexpr std::uint64_t attribute_factor = 4;  // The two lowest bits are for the removal.
}  // namespace

std::uint64_t hash_of_key(std::uint32_t space, std::string_view key) {
  return XXH3_64bits_withSeed(key.data(), key.size(), space);
}

FlushHash::FlushHash(std::span<const Flush::Names> spaces) {
  for (const Flush::Names& names : spaces) {
    mix(names.name);
    for (const std::string& attribute : names.attributes) mix(attribute);
  }
}

void FlushHash::add(std::uint32_t attribute, std::int64_t sum) {
  record_ = XXH3_64bits_withSeed(&sum, sizeof sum, record_ + attribute * attribute_factor);
}

void FlushHash::assign(std::uint32_t attribute, std::string_view encoded) {
  record_ = ~record_ + attribute * attribute_factor;
  mix(encoded);
}

void FlushHash::mix(std::string_view text) { record_ = XXH3_64bits_withSeed(text.data(), text.size(), record_); }

}  // namespace m31::runtime
