// Whatever `for` iterates over can be used where the library, a spread or an unpacking assignment needs a list.
#pragma once

#include <vector>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Returns the list of the items that `for` finds in a String, Range, Set, Map, Stream, Receiver or Any. Any other
// value is returned unchanged.
Expr* as_list(Inference& in, Expr* value);

// The same for a value that is assigned to `count` targets. An Any stays an Any, because it may hold a tuple.
Expr* as_list_to_unpack(Inference& in, Expr* value, std::size_t count);

// Calls a library function with lists in the place of such arguments. Returns null if no function would take them.
Expr* call_with_iterables(Inference& in, const Callable& callable, const std::vector<Arg>& args,
                          const syntax::Node& node, syntax::Span name_span);

// An Any may hold a string or a map. If the library would take the items of such a value as the first argument, this
// makes the argument become those items when the program runs.
void allow_iterable_in_any(Inference& in, const Callable& callable, std::vector<Arg>& args);

}  // namespace m31::types
