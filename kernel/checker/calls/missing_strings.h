// `r.name.trim()` where the cell is None: the functions of strings pass a missing value on, as those of dates do.
#pragma once

#include <functional>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Returns the result of `call`, which reads `args` and may return null. If this is such a function and its first
// argument is an Any, None gives None without a call. For a predicate it gives a Bool.
Expr* call_unless_missing(Inference& in, const Callable& callable, std::vector<Arg>& args, syntax::Span span,
                          const std::function<Expr*()>& call);

}  // namespace m31::types
