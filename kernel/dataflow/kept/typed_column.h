// `typed` for a column of a packed list. It applies the rules for a list of cells to as few cells as it can.
#pragma once

#include "kernel/vm/column_table.h"
#include "kernel/vm/native.h"

namespace m31::dataflow {

// `cells` has one column. The call is one for convert_by_cells, whose first argument is overwritten.
// Returns nothing if the converted cells cannot be packed.
std::optional<vm::TableColumn> typed_column(vm::NativeCall& call, vm::ColumnTable cells);

}  // namespace m31::dataflow
