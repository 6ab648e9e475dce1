// In a column that has a code such as 007, every cell is a string. A cell that spells a plain number still counts as
// that number wherever a string would be an error. These functions are for those places, and no usual path calls them.
#pragma once

#include <optional>
#include <string_view>

#include "kernel/data/cell_format.h"
#include "kernel/vm/held.h"

namespace m31::vm {

// Returns the Int or Float that a String cell spells. A code, and a string that was never a cell, spell none.
std::optional<Held> spelt_number(std::string_view text, data::CellFormat format);
std::optional<Held> spelt_number(Slot boxed);

// Returns that number, or else what the box holds.
inline Held held_as_number(Slot boxed) { return spelt_number(boxed).value_or(held(boxed)); }

// Replaces a cell that spells a number with that number, and returns whether it did. `boxed` must be a root. May
// collect.
bool replace_with_number(Heap& heap, Slot& boxed);

}  // namespace m31::vm
