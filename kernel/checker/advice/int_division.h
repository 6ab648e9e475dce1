// Dividing an Int variable with `/`, as in `n /= 10`, is nearly always meant as integer division. Widening the variable
// (widening.h) would silently give such a program another meaning, so this alone never makes a variable a Float.
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Reports an error and returns true if `target`, which holds a `held`, is an Int that is divided in `value`, and
// `value` is a Float only because of `/` between Ints. `span` is the code that the error shows and corrects.
bool refuse_int_division(Inference& in, syntax::Span target, const Type* held, const Expr& value, syntax::Span span);

}  // namespace m31::types
