// The native functions that sort or select compare values field by field. For a type that defines `<`, the checker
// calls the functions of share/m31/declared_orders.m31 in their place.
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Returns null unless the matched function of the library would ignore such a definition.
Expr* call_with_own_order(Inference& in, const Match& match, const std::vector<Arg>& args, syntax::Span span);

}  // namespace m31::types
