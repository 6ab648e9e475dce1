#include "kernel/syntax/fingerprint.h"

#include <fmt/format.h>
#define XXH_INLINE_ALL
#include <xxhash.h>

#include "kernel/syntax/normalise.h"

namespace m31::syntax {

std::string Fingerprint::hex() const { return fmt::format("{:016x}{:016x}", high, low); }

Fingerprint hash_bytes(std::string_view bytes) {
  XXH128_hash_t hash = XXH3_128bits(bytes.data(), bytes.size());
  return {hash.high64, hash.low64};
}

Fingerprint fingerprint(const Node& node) { return hash_bytes(normalise(node)); }

}  // namespace m31::syntax
