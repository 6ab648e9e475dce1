// Conversions of a value whose type only fits part by part:
//
//   {twice: a lambda}      to  {twice: fn(Int) -> Int}
//   {b: String, a: Int}    to  {a: Float, b: String?}
//   {x: Int, y: Int}       to  a declared record type with the same fields
//   Result[Int, Never]     to  Result[Int, String]
//   Tree[Int]?             to  Tree[T]?, where T is not known yet
//
// They are the last case of the conversion relation (conversion.h).
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// It binds the variables of both types, but only if they fit. Without `copies`, the element type of a list or map is
// only completed, and not widened: a List[Int] is not a List[Int?].
bool fits_by_parts(Inference& in, const Type* from, const Type* to, bool copies);
// REQUIRES: fits_by_parts has returned true.
Expr* convert_by_parts(Inference& in, Expr* value, const Type* to, syntax::Span span);

// Returns how the arguments are assigned to the parameters, whatever their types are.
std::optional<Match> match_ignoring_types(Inference& in, const FnDef& def, std::vector<Arg> args);
// Returns null unless exactly one overload takes the arguments after such a conversion.
Expr* call_with_converted_parts(Inference& in, const Callable& callable, std::vector<Arg>& args,
                                const syntax::Node& node, syntax::Span name_span);

}  // namespace m31::types
