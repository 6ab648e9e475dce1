// Operators that a program defines. They cannot replace a built-in one, which library functions such as `sum` and
// `sort` would go on using.
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Reports a definition that would never be called, because the operator is built in for its parameter types.
void check_own_operator(Inference& in, const FnDef& def);

}  // namespace m31::types
