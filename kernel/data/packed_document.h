// A nested value as bytes, in which the parse helper returns YAML, TOML and XML to a fibril.
//
//   answer | warning (sized, and empty if there is none) | value |
//   value  | scalar, PackedCell | or | cell, sized text | or | list, value.., end | or | map, (key, value).., end |
//   key    | key, sized text |
#pragma once

#include <cstdint>

namespace m31::data {

// A `cell` is text that counts as a number if it looks like one, as in CSV (cell_format.h).
enum class DocumentMark : std::uint8_t { scalar, cell, list, map, key, end };

inline constexpr unsigned document_levels_max = 200;
// An XML element takes two levels, which are its Map and the list of its children.
inline constexpr unsigned packed_levels_max = 2 * document_levels_max + 4;

}  // namespace m31::data
