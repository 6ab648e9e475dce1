// Reads the text of a cell by the declared type of its column, or else by the kind that a survey has found for it
// (kernel/data/column_kind.h).
#pragma once

#include <string>
#include <string_view>

#include "kernel/words/streams/row_shape.h"

namespace m31::words {

// Returns false if the cell does not fit. A missing one is None where that is allowed. In a column of Anys, the cell
// remembers how it was written.
bool read_cell(const Column& column, std::string_view text, Cell& cell, bool is_quoted = false);

// Says why this cell does not fit a column of Anys whose earlier cells did, and what to declare.
std::string contradiction(const Column& column, std::string_view text);

Column column_of_kind(const data::KindOfColumn& kind);  // Returns a column of Anys.

}  // namespace m31::words
