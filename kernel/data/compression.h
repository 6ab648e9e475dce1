// Compresses bytes that are sent to another node, with zstd at a level that is faster than a network.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace m31::data {

std::string compress(std::string_view bytes);
// Returns nothing if the bytes are malformed, or if the result would be larger than `bytes_max`.
std::optional<std::string> decompress(std::string_view bytes, std::size_t bytes_max);

}  // namespace m31::data
