// How missing values pass through an expression.
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Returns an expression whose value is None where one of its operands is missing, in conditions too. Only `??`,
// `== None` and `isMissing` see such a value. `and` and `or` have three values, as in SQL.
const syntax::Node* passing_gaps(Inference& in, const syntax::Node& expression);

// Generated syntax converts a value to Any with a call of this name, which leaves no call in the code.
inline constexpr std::string_view as_cell_name = "table_operations._cell";
// The result of passing_gaps has calls `_unlessMissing(inputs, value, otherwise)`, which Inference::infer_or_none
// checks.
inline constexpr std::string_view unless_missing_name = "missing_values._unlessMissing";

}  // namespace m31::types
