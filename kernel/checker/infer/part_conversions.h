// Conversions of a value whose type only fits part by part:
//
//   {twice: a lambda}      to  {twice: fn(Int) -> Int}
//   Result[Int, Never]     to  Result[Int, String]
//   Tree[Int]?             to  Tree[T]?, where T is not known yet
//
// They are tried only after all others have failed, so they never change which overload a call gets.
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Both return null if no such conversion applies.
Expr* convert_by_parts(Inference& in, Expr* value, const Type* to, syntax::Span span);
Expr* call_with_converted_parts(Inference& in, const Callable& callable, std::vector<Arg>& args,
                                const syntax::Node& node, syntax::Span name_span);

}  // namespace m31::types
