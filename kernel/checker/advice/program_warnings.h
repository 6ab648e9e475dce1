// Warnings about calls that look like a shell's pipeline, but mean something else because of a type.
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// `call` is the checked call of a function of the library.
void warn_of_misleading_call(Inference& in, const FnDef& def, const Expr& call, const syntax::Node& node,
                             syntax::Span at);

}  // namespace m31::types
