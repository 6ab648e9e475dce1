// A table as bytes, between a fibril and the helper that reads workbooks and runs SQL. Pure.
//
//   answer | warning count | warnings (sized) | table |
//   table  | column count | names (sized) | cells, row by row, to the end |
//   cell   | kind u8 | a varint (integer, real, boolean, duration), or sized bytes; days and times as ISO 8601 |
//
// A computed day or time is one that SQL returned as a string. It keeps that string (cell_format.h).
#pragma once

#include <bit>
#include <optional>
#include <vector>

#include "kernel/data/varint.h"

namespace m31::data {

inline constexpr std::size_t table_columns_max = 16'384;

struct PackedCell {
  enum class Kind : std::uint8_t {
    none,
    integer,
    real,
    boolean,
    duration,
    text,
    bytes,
    day,
    time,
    computed_day,
    computed_time
  } kind = Kind::none;
  std::uint64_t bits = 0;
  std::string_view text;

  static PackedCell of(double real) { return {Kind::real, std::bit_cast<std::uint64_t>(real)}; }
  double real() const { return std::bit_cast<double>(bits); }
  std::int64_t integer() const { return static_cast<std::int64_t>(bits); }

  void write(std::string& to) const {
    to += static_cast<char>(kind);
    if (kind >= Kind::text)
      write_sized(text, to);
    else if (kind != Kind::none)
      write_varint(bits, to);
  }
  bool read(std::string_view& from) {
    if (from.empty() || static_cast<Kind>(from[0]) > Kind::computed_time) return false;
    kind = static_cast<Kind>(from[0]);
    from.remove_prefix(1);
    return kind == Kind::none || (kind >= Kind::text ? read_sized(from, text) : read_varint(from, bits));
  }
};

template <class Names>
void write_column_names(const Names& names, std::string& to) {
  write_varint(names.size(), to);
  for (const auto& name : names) write_sized(name, to);
}

// None if they are damaged.
inline std::vector<std::string> read_column_names(std::string_view& from) {
  std::uint64_t count = 0;
  if (!read_varint(from, count) || count > table_columns_max) return {};
  std::vector<std::string> names;
  for (std::string_view name; names.size() < count; names.emplace_back(name))
    if (!read_sized(from, name)) return {};
  return names;
}

}  // namespace m31::data
