// `r.at.hour()`: the functions of the module `time` for a value whose type is not known before it runs.
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// The first argument is an Any, and no function in scope has this name. Returns null if `time` has no such method.
Expr* call_moment_method(Inference& in, std::string_view name, std::vector<Arg>& args, const syntax::Node& node,
                         syntax::Span name_span);

}  // namespace m31::types
