#include "kernel/data/compression.h"

#include <zstd.h>

#include <cstdint>
#include <new>

namespace m31::data {

std::string compress(std::string_view bytes) {
  constexpr int level = 1;
  std::string packed(ZSTD_compressBound(bytes.size()), '\0');
  const std::size_t size = ZSTD_compress(packed.data(), packed.size(), bytes.data(), bytes.size(), level);
  if (ZSTD_isError(size)) throw std::bad_alloc();  // With this much room, nothing else can go wrong.
  packed.resize(size);
  return packed;
}

std::optional<std::string> decompress(std::string_view bytes, std::size_t bytes_max) {
  // The values for an error and for an unknown size are beyond the limit too.
  const std::uint64_t size = ZSTD_getFrameContentSize(bytes.data(), bytes.size());
  if (size > bytes_max) return std::nullopt;
  std::string plain(size, '\0');
  if (ZSTD_decompress(plain.data(), plain.size(), bytes.data(), bytes.size()) != size) return std::nullopt;
  return plain;
}

}  // namespace m31::data
