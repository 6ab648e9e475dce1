// `a + b` for two packed lists.
#pragma once

#include <optional>

#include "kernel/vm/column_table.h"

namespace m31::dataflow {

// Returns the rows of `a` and then those of `b`, or nothing if their columns differ. `item` is their static type.
std::optional<vm::ColumnTable> sum_of_tables(const types::Type* item, vm::ColumnTable a, vm::ColumnTable b);

}  // namespace m31::dataflow
