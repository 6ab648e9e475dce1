// Widening: a variable without a declared type is wide enough for all that is assigned to it or to its parts. After
// `total = 0`, the statement `total += 1.5` makes `total` a Float, and after `xs = [None]`, `xs[0] = 1` makes `xs` a
// List[Int?]. The round that finds this only notes it. In the next one (rounds.h), the variable has the wider type
// from its first assignment on.
#pragma once

#include <vector>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Notes that the place has to hold a `given`, and returns false if it cannot be widened so.
bool widen_place(Inference& in, const PlaceUse& place, const Type* given, syntax::Span span);
// Does the same for a collection that a function such as `append` would change, if it were wider.
bool widen_argument(Inference& in, const Callable& callable, const std::vector<Arg>& args, syntax::Span span);

bool is_wider(const Type* from, const Type* to);
// Returns `value` as a value of the wider type `to`, or null if that is not wider. Collections are copied.
Expr* as_wider(Inference& in, Expr* value, const Type* to);

// Returns the statements with which a cell begins if it widens variables of earlier cells.
std::vector<Expr*> widen_earlier_globals(Inference& in, syntax::Span span);

}  // namespace m31::types
