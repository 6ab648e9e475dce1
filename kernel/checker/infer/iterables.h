// Whatever `for` iterates over can be used where the library, a spread or an unpacking assignment needs a list.
#pragma once

#include <vector>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Returns the list of the items that `for` finds in a String, Range, Set, Map, Stream or Receiver. Any other value is
// returned unchanged.
Expr* as_list(Inference& in, Expr* value);

// Calls a library function with lists in the place of such arguments. Returns null if no function would take them.
Expr* call_with_iterables(Inference& in, const Callable& callable, const std::vector<Arg>& args,
                          const syntax::Node& node, syntax::Span name_span);

// An Any may hold a string. If the library would take the characters of a String as the first argument, this makes the
// argument become those characters when the program runs.
void allow_string_in_any(Inference& in, const Callable& callable, std::vector<Arg>& args);

}  // namespace m31::types
