// Calls that stand directly behind a source, and that the source can answer with less work.
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Returns what replaces the call, or null. It may also replace the first argument.
Expr* call_on_source(Inference& in, const Callable& callable, std::vector<Arg>& args, syntax::Span span);

// Returns the stream behind a list that comes straight from `json | flatten`, and otherwise null.
Expr* items_of_json_arrays(const Expr& list);

}  // namespace m31::types
