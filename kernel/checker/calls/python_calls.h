// What the checker does for the functions that `python.function` returns. Each is a lambda of the library, whose only
// capture describes the Python function (share/m31/python_calls.m31).
#pragma once

#include <vector>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

bool is_python_function(const Type* resolved);

// Unlike other lambdas, it takes any arguments. They are passed as a record, with numbers for those without a name.
Expr* call_python(Inference& in, Expr* function, std::vector<Arg>& args, const syntax::Node& call);

// Returns the call that takes the place of `map`, `flatMap` or `mapValues` with such a function, if that was made
// with `pure:`. It returns null for any other call.
Expr* map_with_python(Inference& in, const Callable& callable, const std::vector<Arg>& args, const syntax::Node& call);

// Returns the value of a cell as the package `m31` expects it.
Expr* as_python_result(Inference& in, Expr* value);

}  // namespace m31::types
