// In a column of text, every cell is a string. A cell that spells a number, such as 10 or 007, is a numeral. It counts
// as that number wherever a string would be an error, and it is ordered by its value.
#pragma once

#include <optional>
#include <string_view>

#include "kernel/data/cell_format.h"
#include "kernel/vm/held.h"

namespace m31::vm {

// Returns the Int or Float that a String cell spells. Returns nothing for digits beyond Int, for an undecided cell, and
// for a string that was never a cell.
std::optional<Held> spelt_number(std::string_view text, data::CellFormat format);
std::optional<Held> spelt_number(Slot boxed);

// Returns that number, or else what the box holds.
inline Held held_as_number(Slot boxed) { return spelt_number(boxed).value_or(held(boxed)); }

// Replaces a cell that spells a number with that number, and returns whether it did. `boxed` must be a root. May
// collect.
bool replace_with_number(Heap& heap, Slot& boxed);

// A number of any type in a form that can be compared exactly.
struct NumberKey {
  double below = 0;   // the largest Float that is not above the number
  __int128 rest = 0;  // what a large integer has beyond that

  static NumberKey of_integer(__int128 whole);
  static NumberKey of_numeral(std::string_view text);
  int compare(const NumberKey& other) const;  // NaN comes last.
};

// Orders two numerals by value, and then by spelling.
int compare_numerals(std::string_view a, std::string_view b);

}  // namespace m31::vm
