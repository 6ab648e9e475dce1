// Advice for values that one conversion would make fit.
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// For a call that no overload takes: reports how to convert one argument so that an overload does. Returns null if
// that is not possible, or if there is only one candidate, whose parameter types give a more precise error.
Expr* suggest_conversion(Inference& in, const Callable& callable, const std::vector<Arg>& args,
                         const syntax::Node& call, syntax::Span name_span, const std::string& message);

// Returns the advice for `left == right` when the types have no value in common.
std::string advice_for_unequal(Inference& in, const Expr& left, const Expr& right);

}  // namespace m31::types
