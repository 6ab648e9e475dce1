// The compression formats and the checksum of pages, each through its library.
#pragma once

#include <cstdint>
#include <string_view>

#include "kernel/formats/parquet/file/array.h"

namespace m31::parquet {

inline constexpr std::int64_t no_codec = 0;

// Appends the decompressed bytes, of which there have to be exactly `size`.
void decompress_page(std::int64_t codec, std::string_view compressed, std::size_t size, Array<char>& to);

std::uint32_t checksum_of_page(std::string_view stored);

}  // namespace m31::parquet
