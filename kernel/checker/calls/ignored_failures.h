// Some functions of the library report a failure in their result. If a statement drops that result, it is passed to a
// function that raises the failure instead.
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Returns what runs in place of a statement whose value is not used. That is usually the value itself.
Expr* raising_ignored_failure(Inference& in, const syntax::Node& statement, Expr* value);

}  // namespace m31::types
