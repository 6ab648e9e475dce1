// A library function that reads only a few items of the collection in an Any is given an excerpt of it, so that the
// whole collection is not converted at each call (kernel/vm/excerpts.h).
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Shortens the first argument of `first`, `last` and `take`, which is an Any, before an overload is chosen.
void pass_end_of_any(Inference& in, const Callable& callable, std::vector<Arg>& args);

// Does the same for the chosen overload of `get` or `contains`. It adds statements to `before`, which precede the call.
void pass_entry_of_any(Inference& in, const FnDef& def, std::vector<Expr*>& values, std::vector<Expr*>& before);

// Returns what replaces a call of `len`, `count` or `isEmpty` on an Any, or null for any other call.
Expr* length_of_any(Inference& in, const FnDef& def, const std::vector<Expr*>& values, syntax::Span span);

}  // namespace m31::types
