// Compresses a file in blocks. Each block becomes a complete member of its format, and readers take a sequence of
// members for one file. So the blocks can be compressed on several threads, and the result does not depend on how many.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace m31::data {

enum class FileCompression : std::uint8_t { none, gzip, zstd, xz, bzip2 };
inline constexpr std::size_t compressed_block_bytes = std::size_t{1} << 20;

// Uses the default level of the format's own program. Throws std::bad_alloc. REQUIRES: `format` is not none.
std::string compress_block(FileCompression format, std::string_view bytes);

}  // namespace m31::data
