// The cells of one worksheet, between reading its XML (xlsx_read.cc) and finding the table in it (xlsx_table.cc).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "runtime/sidecars/parse/tables.h"

namespace m31::runtime {

// Only its number format says that a number is a date.
enum class NumberStyle : std::uint8_t { number, day, time, clock, elapsed };
NumberStyle style_of_format(std::string_view code);
NumberStyle style_of_builtin_format(unsigned id);
// Returns 5 for the format 00000, which shows the number 2139 as the code 02139, and 0 for other kinds of formats.
std::size_t code_digits_of_format(std::string_view code);
// Returns the UTC offset that a format such as `hh:mm "+01:00"` shows, or 0.
std::int16_t offset_minutes_of_format(std::string_view code);

struct SheetPosition {
  std::size_t row = 0, column = 0;
};

struct SheetCell {
  data::PackedCell::Kind kind = data::PackedCell::Kind::none;
  bool is_sum = false;  // Its formula is SUM or SUBTOTAL.
  // If it is set, `number` is an index into `texts`. Otherwise a day, time or duration is a number of days.
  bool has_text = false;
  std::int16_t offset_minutes = 0;  // A time is ahead of UTC by so much.
  double number = 0;
};

struct Sheet {
  std::string name;
  bool is_from_1904 = false;
  std::vector<std::string> texts;
  std::vector<std::vector<SheetCell>> rows;
  std::vector<std::pair<SheetPosition, SheetPosition>> merged;
  std::size_t cell_count = 0, width = 0, first_column = SIZE_MAX;
  std::vector<std::string> warnings;

  SheetCell at(SheetPosition place) const {
    return place.row < rows.size() && place.column < rows[place.row].size() ? rows[place.row][place.column]
                                                                            : SheetCell();
  }
  ParseResult put(SheetPosition place, SheetCell cell);
  void warn(const std::string& what) { warnings.push_back("xlsx: sheet `" + name + "`: " + what); }
  ParseResult refuse(const std::string& what) const { return refused("xlsx: sheet `" + name + "`: " + what); }
};

// These are the options of `xlsx`. Each is -1 if the program has not given it, and a flag is otherwise 0 or 1.
struct SheetOptions {
  int skip = -1, header = -1, units = -1, footer = -1;
};

ParseResult write_sheet_table(Sheet& sheet, SheetOptions options, Payload& table);

}  // namespace m31::runtime
