// A lambda without a declared type is compiled where it is called. If it has come out of a sandbox, the caller's
// capabilities must not apply to it, so its type remembers what that sandbox granted.
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Returns the type with each such function in it confined to the sandbox. Its values stay the same at run time.
const Type* confined_to(Inference& in, const Type* type, const Type* sandbox);

// REQUIRES: the callee is confined.
Expr* call_confined(Inference& in, Expr* callee, std::vector<Arg> args, const syntax::Node& node, syntax::Span span);

}  // namespace m31::types
