// Checks the argument `consistency:` of the functions that read records from the store.
#pragma once

#include <vector>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Returns null unless `name` is one of `store_words` and the call has that argument.
Expr* call_with_consistency(Inference& in, std::string_view name, const std::vector<Arg>& args,
                            const syntax::Node& node);

// Returns `operation` with the consistency of `read`, which is a host call.
std::string with_consistency_of(const Expr& read, std::string_view operation);

}  // namespace m31::types
