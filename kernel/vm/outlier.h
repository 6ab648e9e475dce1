// An outlier is a cell whose value M31's types cannot hold: an integer beyond Int, a time beyond time.Time, or the date
// "infinity". It is a String, which keeps every digit, but it is ordered by its value among the rest of its column.
#pragma once

#include <optional>
#include <string_view>

#include "kernel/vm/cell_box.h"
#include "kernel/vm/cell_equality.h"

namespace m31::vm {

inline bool is_outlier(Slot boxed) { return cell_format(boxed) == data::outlier_cell; }

struct Outlier {
  bool is_moment = false;
  __int128 value = 0;  // A moment has its nanoseconds since 1970.

  // Reads digits, a date, a time in UTC, "infinity" or "-infinity".
  static std::optional<Outlier> read(std::string_view text);
  static bool has_zone(std::string_view time) {
    return time.find_first_of("Z+-", time.find(':')) != std::string_view::npos;
  }
  static std::optional<Outlier> in(Slot boxed);
  std::string_view order_text() const { return is_moment ? "time.Date" : "Int"; }  // See vm::order_text.
};

// Returns the order of the values of an outlier or numeral and another number or moment, whichever comes first. It
// returns nothing otherwise. Two numerals with the same value are ordered by their spellings.
std::optional<int> compare_outlier_values(Unboxed a, Unboxed b);
// This also orders them against values of other kinds, as `compare` does. A numeral follows the number that it spells.
std::optional<int> compare_outliers(Unboxed a, Unboxed b);

}  // namespace m31::vm
