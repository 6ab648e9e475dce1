// The functions of `sys` for steering whose arguments the library cannot check by itself.
#pragma once

#include <vector>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// `sys.slice` takes `nodes` and the limits of a sandbox, as named arguments or as one record literal.
Expr* call_slice(Inference& in, std::vector<Arg>& args, const syntax::Node& call);

}  // namespace m31::types
