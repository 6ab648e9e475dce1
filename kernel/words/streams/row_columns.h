// The columns of rows that are in a heap (data::Columns has those of a Datum).
#pragma once

#include <vector>

#include "kernel/data/columns.h"
#include "kernel/vm/held.h"

namespace m31::words {

// As Columns::add_all, in steps that look at about `bytes`: goes on at row `at`. True when it is done.
bool add_all_names(data::Columns& columns, vm::Held list, std::size_t& at, std::size_t bytes);
// The row's cells as they are, perhaps in boxes, each in its column; the type of those that it lacks is null. REQUIRES:
// its names were added.
void cells_of(data::Columns& columns, vm::Held row, std::vector<vm::Held>& cells);

}  // namespace m31::words
