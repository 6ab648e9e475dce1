// The rows that are printed in a pipe, with tabs between their cells. Most need nothing that only the front end knows,
// so their lines can be made where the rows are.
#pragma once

#include <cstdint>
#include <string>

#include "kernel/vm/held.h"

namespace m31::formats {

// The shape says which columns the front end has seen: none, those of one type of records, or several kinds of them.
using RowsShape = std::int64_t;
inline constexpr RowsShape no_named_rows = 0, mixed_rows = -1;
RowsShape shape_after(RowsShape shape, vm::Held row);

// Appends the line without its end. Returns false and appends nothing if the front end has to write the row.
bool append_plain_row(vm::Held row, RowsShape shape, std::string& to);

}  // namespace m31::formats
