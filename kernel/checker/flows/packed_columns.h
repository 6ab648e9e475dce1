// The function of `columns` or `columnsBy` for a packed table, whose columns never become ordinary lists.
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// The rewritten form of a column expression (calls/column_expressions.h) calls these.
inline constexpr std::string_view by_rows_name = "column_expressions._byRows",
                                  height_name = "column_expressions._height";

// If `function` is written like `t => {...t, total: cumulative(t.n)}`, returns a lambda that takes the table and the
// borders of its groups, and returns the result for all groups (share/m31/kept_columns.m31). Otherwise returns null.
const syntax::Node* packed_columns_function(Inference& in, const Expr& function);

}  // namespace m31::types
