// Showing the functions inside a value. A function whose type is a template (definitions.h) is represented at run time
// only by the values that it captured, so the code that formats values cannot tell that it is a function.
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Returns a copy of `value` in which each such function is replaced by a closure that has its name and does nothing.
// The copy is only good for being shown. Returns `value` itself if it holds no such function.
Expr* with_shown_functions(Inference& in, Expr* value);

// The same with None in the place of each such function, which is how JSON and CSV write it.
Expr* with_functions_as_none(Inference& in, Expr* value);

}  // namespace m31::types
