// Column expressions. In the lambda of `columns` or of a summary, the fields of the parameter are columns, and an
// expression on columns is evaluated for each row. They are rewritten before the lambda is checked:
//
//   t => t.a / lag(t.a)    becomes    t => _byRows({a: t.a, "operand 2": lag(t.a)}, row => row.a / row."operand 2")
//   g => sum(g.a * g.b)    becomes    g => sum(map(g, row => row.a * row.b))
//
// So the planner of summaries sees stages that it knows. gap_passing.h adds the tests for missing values to each row.
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

enum class TableForm : std::uint8_t { record_of_columns, list_of_rows };

// Returns whether this function of the library has no result for an empty list.
bool needs_items(std::string_view function);

// Returns the function itself if it has no such expression. `form` is what its parameter holds.
const syntax::Node& with_column_expressions(Inference& in, const syntax::Node& function, TableForm form);

}  // namespace m31::types
