// How a typed loop holds a cell in one machine word. A cell that is not of the expected kind is odd: its word is NaN
// among Floats, and `odd_word` otherwise. The loop then boxes the cell, and applies the ordinary operator to it.
#pragma once

#include <array>
#include <bit>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "kernel/data/cell_format.h"
#include "kernel/types/type.h"

namespace m31::code {

enum class CellKind : std::uint8_t {
  other,  // It has no word.
  boolean,
  integer,
  real,
  date,  // days since 1970
  time,  // nanoseconds since 1970
  text,  // a TextWord
  // These are strings of a table that spell a date, or a time without a zone. Their words are those of dates and times.
  date_text,
  time_text,
  // No column has these kinds, but an operator may ask for them.
  number,    // This is a Float, or an Int that a Float holds exactly.
  midnight,  // This is the time at which a date begins in UTC.
  code,      // Cells with the same code are exactly the same. It is never odd.
};

constexpr bool is_float_word(CellKind kind) { return kind == CellKind::real || kind == CellKind::number; }
constexpr bool is_text(CellKind kind) { return kind >= CellKind::text && kind <= CellKind::time_text; }

inline constexpr std::uint64_t odd_word = std::uint64_t{1} << 63, odd_float_word = 0x7ff8'0000'0000'0000;
inline constexpr std::int64_t exact_int_max = std::int64_t{1} << 53;
constexpr std::uint64_t odd_word_of(CellKind kind) { return is_float_word(kind) ? odd_float_word : odd_word; }
// The type of a word is Int or Float.
inline bool is_odd_word(std::uint64_t word, const types::Type* type) {
  return type->kind == types::TypeKind::float_ ? std::isnan(std::bit_cast<double>(word)) : word == odd_word;
}

// The address, the size and the format of a string. It is valid as long as its block of rows.
class TextWord {
 public:
  static std::uint64_t of(std::string_view text, data::CellFormat format) {
    const auto address = reinterpret_cast<std::uint64_t>(text.data());
    std::uint64_t number = 0;
    while (number < formats.size() && formats[number] != format) ++number;
    if (number == formats.size() || text.size() >> size_bits != 0 || address >> address_bits != 0) return odd_word;
    return address | (text.size() | number << size_bits) << address_bits;
  }
  static std::string_view text(std::uint64_t word) {
    // NOLINTNEXTLINE(performance-no-int-to-ptr): registers hold words
    return {reinterpret_cast<const char*>(word & ((std::uint64_t{1} << address_bits) - 1)),
            word >> address_bits & ((1U << size_bits) - 1)};
  }
  static std::uint64_t form(std::uint64_t word) { return word >> address_bits; }  // This has all but the address.
  static data::CellFormat format(std::uint64_t word) { return formats[word >> (address_bits + size_bits)]; }

 private:
  static constexpr unsigned address_bits = 48, size_bits = 13;
  // Operators treat the strings of these formats alike.
  static constexpr std::array<data::CellFormat, 4> formats{0, data::plain_cell, data::missing_string_cell,
                                                           data::numeral_cell};
};

// How a part of a key is passed to a native function. A shape has four bits for each part, the first one lowest.
enum class KeyPart : std::uint8_t { end, boxed, integer, plain_integer, text, string };
inline constexpr unsigned key_part_bits = 4, key_parts_max = 15;

// What the rows of a block are like. The kinds are guesses, on which only the speed of a loop depends.
struct RowLayout {
  struct Column {
    CellKind kind = CellKind::other;
    data::CellFormat int_format = 0;  // An Int with another format is odd. For times, it may be clock_cell.
    std::uint32_t code_count = 0;     // Unless it is 0, the cells have codes below this. That is not a guess.
    bool operator==(const Column&) const = default;
  };
  const types::Type* row = nullptr;  // This is a record or a tuple. A list stands for items that are single cells.
  std::vector<Column> columns;
  bool operator==(const RowLayout&) const = default;
};

}  // namespace m31::code
