// A sort or a grouping of a stream returns a list or a Map, which has to fit in memory. Where that is only read once
// and in order, these functions put a stream in its place, whose items can wait on disk. The list may have passed
// through stages without effects, and may be the result of one of the program's functions. They return their argument
// if it is no such list.
//
// They run before the reader is checked, because the type of its argument decides which overload it is.
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// The stages run between the steps of the reader, so with `may_change_globals` they must not read a global.
Expr* as_read_once(Inference& in, Expr* list, bool may_change_globals);
Expr* as_shown_flow(Inference& in, Expr* value);  // This is for the value of a script.

// Returns the first argument for this call. For `take` and `first`, that is a list of the items that they need.
Expr* argument_read_once(Inference& in, const Callable& callable, std::vector<Arg>& args);

}  // namespace m31::types
