// The checker's part of `:debug` and `breakpoint()`.
#pragma once

#include <vector>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Declares Environment::frame as locals of the cell.
std::vector<Var*> declare_frame_variables(Inference& in);
// Returns the statements that fetch those which the cell has read.
std::vector<Expr*> fetch_frame_variables(Inference& in, const std::vector<Var*>& variables);

// `in_scope` are the variables that the function can see at the call.
Expr* call_breakpoint(Inference& in, const std::vector<Var*>& in_scope, syntax::Span span);

}  // namespace m31::types
