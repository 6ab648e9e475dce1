// What the function of `columns` does to each column, if it is written like `t => {...t, total: cumulative(t.n)}`.
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Returns the function's code if it is a lambda that consists of a record, and otherwise null.
const Template* record_function(Inference& in, const Expr& function);

// Returns a list with a (name, function, column) for each part of the record. A spread of the table has no name, and a
// copy has no function. Returns null unless each row only depends on a total, or on the row before it.
Expr* running_steps(Inference& in, const Expr& function, syntax::Span span);

}  // namespace m31::types
