// `sort` and `sortBy` of a stream return a list, which has to fit in memory. Where that list is only read once and in
// order, these functions put a stream in its place, which is sorted on disk if it has to be
// (share/m31/sorting_words.m31). The same goes for a list of groups (grouped_flows.h). They return their argument if it
// is no such list.
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// The list may also have passed through functions such as `map` and `filter`, unless these have effects. They would
// then run between the steps of the reader, so with `may_change_globals` they must not read a global either.
Expr* as_sorted_flow(Inference& in, Expr* list, bool may_change_globals);
Expr* as_shown_flow(Inference& in, Expr* value);  // This is for the value of a script.

// Returns the first argument for this call. For `take` and `first`, that is a list of the items that they need.
Expr* sorted_argument(Inference& in, const Callable& callable, std::vector<Arg>& args);

}  // namespace m31::types
