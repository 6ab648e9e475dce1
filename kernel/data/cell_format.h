// How a cell of a table was written. A number in an Any keeps, beside its value, the format of the text that stood
// there (9.50, 1.25E+02), so that it is written back as it stood; a text keeps whether it stands for a missing number,
// or is a code.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace m31::data {

// 0: the value stood in no cell. Else bit 0 is set, and
//   of a number  1-2 form: plain, with e, with E, its text is kept apart | 3-7 digits behind the point
//                8 exponent with a plus | 9-10 digits of the exponent
//                11 it is a label | 14 it was a DECIMAL in a Parquet file
//   of a text    1 it stands for a missing number | 2 it is a numeral | 12 the code equals its number
//                13 it is in doubt, and 3-4 say why.
//                If it is missing, 12 and 13 say what the rest of its column holds. 13 and 14 together mark an outlier.
//   of a Bool, date or time: plain_cell, clock_cell, or kept_text if it is printed as it was spelt
using CellFormat = std::uint16_t;

inline constexpr CellFormat plain_cell = 1;          // an Int or a text that is written as it is
inline constexpr CellFormat kept_text = 3 << 1 | 1;  // a number whose format says too little: its text stands beside it
// An empty cell or NA. Nothing else has been seen in its column.
inline constexpr CellFormat missing_cell = 1 << 1 | 1;
// The same in a column of numbers, dates or Bools, where `typed` converts it to None.
inline constexpr CellFormat missing_value_cell = 1 << 12 | missing_cell;
// The same in a column of strings, where `typed` leaves it unchanged.
inline constexpr CellFormat missing_string_cell = 1 << 13 | missing_cell;
// A string that spells a number in a column of text, such as 007, or 3.10 beside 3.9.2. It is ordered by its value.
inline constexpr CellFormat numeral_cell = 1 << 2 | 1;
// A number in a column that also holds other strings, as 3.10 beside 3.9.2. Another cell equals it only by its text.
inline constexpr CellFormat label_cell = 1 << 11 | kept_text;
// A code that has passed through `typed`, which reads cells by their values: 09 equals 9.
inline constexpr CellFormat typed_code_cell = 1 << 12 | numeral_cell;
// A string of an undecided column. It can be printed, grouped and copied, but it has no order and no value.
inline constexpr CellFormat doubtful_cell = 1 << 13 | plain_cell;
enum class Doubt : std::uint8_t {
  decimal,    // 1,200 may be either of two numbers.
  day_order,  // 01/02/2025 may be either of two days.
  signs,      // The amounts have different currencies, or only some are percentages.
  strays,     // A few cells among dates are not dates.
  last = strays
};
// A string for an integer or a time that is out of range (kernel/vm/outlier.h).
inline constexpr CellFormat outlier_cell = 1 << 14 | doubtful_cell;
// This bit makes a number a DECIMAL again when it is saved as Parquet.
inline constexpr CellFormat decimal_mark = 1 << 14;
// A time that had no zone counts as UTC, but is written without a zone again. A Duration with this format was a time of
// day.
inline constexpr CellFormat clock_cell = 1 << 14 | plain_cell;

constexpr bool keeps_text(CellFormat format) { return (format & kept_text) == kept_text; }
constexpr bool is_missing_format(CellFormat format) { return (format & ~(3 << 12)) == missing_cell; }
constexpr bool is_numeral(CellFormat format) { return format == numeral_cell || format == typed_code_cell; }
constexpr CellFormat in_doubt(Doubt doubt) { return doubtful_cell | static_cast<CellFormat>(doubt) << 3; }
constexpr bool is_doubtful(CellFormat format) { return (format & ~(3 << 3)) == doubtful_cell; }
constexpr Doubt doubt_of(CellFormat format) { return static_cast<Doubt>(format >> 3 & 3); }

// Returns the format of a number that has a point and so many digits behind it, and nothing else.
constexpr CellFormat with_decimals(std::size_t count) { return static_cast<CellFormat>(plain_cell | count << 3); }
constexpr unsigned decimals_of(CellFormat format) { return format >> 3 & 31; }

struct CellNumber {
  bool is_float = false;
  CellFormat format = plain_cell;
  std::int64_t integer = 0;
  double real = 0;
};

// Can the text be a number? A look at its first letter.
inline bool may_be_number(std::string_view text) {
  return !text.empty() && text[0] <= '9' && (text[0] >= '+' || text[0] == ' ');
}

// The number that a cell is: 12, -3, 9.50, 1.25E+02, blanks around it allowed. Not 01, 1_000, 0x1F, inf, an integer
// that no Int holds.
bool read_number(std::string_view text, CellNumber& number);

// Digits with a leading zero, or more of them than an Int has, or at least nine after a plus: 01001,
// 12345678901234567890, +4712345678.
bool is_code(std::string_view text);

// Reads true or false in any letter case.
std::optional<bool> read_bool(std::string_view text);

// Returns whether a cell is missing unless its column is text: "", NA, N/A, n/a, #N/A, NaN, nan, null or NULL.
bool is_word_for_missing(std::string_view text);
inline bool is_missing(std::string_view text) {
  return text.empty() || (((text[0] | 0x20) == 'n' || text[0] == '#') && is_word_for_missing(text));
}

// Returns whether it is one of the other markers that tables use for a missing value, such as ? or None. They are
// ordinary strings unless the program says otherwise.
bool may_mark_missing(std::string_view text);

inline constexpr std::size_t number_bytes_max = 400;

// The text of a Float that was read as `format`, which is not kept_text. `to` has number_bytes_max.
std::string_view write_number(double value, CellFormat format, char* to);

// The text of a number as JSON and programs have it: without blanks and leading plus. Empty where it is none.
std::string_view portable_number(std::string_view text);

}  // namespace m31::data
