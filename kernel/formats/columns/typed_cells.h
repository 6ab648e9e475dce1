// The rules by which `typed` finds the type of one column.
#pragma once

#include "kernel/vm/native.h"

namespace m31::formats {

// The call has the arguments of `_typedByCells` in share/m31/table_columns.m31. This replaces the first by the
// converted cells.
void convert_by_cells(vm::NativeCall& call);

}  // namespace m31::formats
