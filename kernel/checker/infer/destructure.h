// Assignments whose target takes the value apart: `(a, b), n = ..`, `[x, y] = ..`, `{name, age} = ..`. The target is
// checked as the pattern of a `for` loop, so both accept the same values.
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Assigns `value` to a name, to a place, or to the targets inside a tuple, list, record or constructor.
Expr* assign_target(Inference& in, const syntax::Node& target, Expr* value);

}  // namespace m31::types
