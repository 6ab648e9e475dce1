// Widening: a variable without a declared type is wide enough for all that is assigned to it or to its parts. After
// `total = 0`, the statement `total += 1.5` makes `total` a Float, and after `xs = [None]`, `xs[0] = 1` makes `xs` a
// List[Int?]. The round that finds this only notes it. In the next one (rounds.h), the variable has the wider type
// from its first assignment on.
#pragma once

#include <vector>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Returns whether the type has a part that can only hold None, or nothing at all.
bool is_vacant(const Type* type);

// Returns the type that guides the inference of a value for this place. It leaves vacant parts open.
const Type* expected_in(Inference& in, const PlaceUse& place);

// Notes that the place has to hold a `given`, and returns false if it cannot be widened so.
bool widen_place(Inference& in, const PlaceUse& place, const Type* given, syntax::Span span);
// Does the same without waiting for a round of greater effort, which only follows an error in this function.
bool widen_place_now(Inference& in, const PlaceUse& place, const Type* given, syntax::Span span);
// Call it before converting a value. It widens a vacant place that is given an Any, because a cast to it would fail.
bool widen_for_any(Inference& in, const PlaceUse& place, const Type* given, syntax::Span span);
// Widens a `var` argument, such as the list of `append`, so that it fits the other arguments.
bool widen_argument(Inference& in, const Callable& callable, const std::vector<Arg>& args, syntax::Span span,
                    bool only_vacant);

// Widens the argument of an untyped `var` parameter to what the function has tried to store in it.
bool widen_for_callee(Inference& in, const Expr& call, std::size_t parameter, const PlaceUse& place);

// Returns the type that holds both, or null if `held` cannot be widened to it.
const Type* wider_type(const Type* held, const Type* given);
bool is_wider(Inference& in, const Type* from, const Type* to);
// Returns `value` as a value of the wider type `to`, or null if that is not wider. Collections are copied.
Expr* as_wider(Inference& in, Expr* value, const Type* to);

}  // namespace m31::types
