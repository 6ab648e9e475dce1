// Checks the calls of `fs` for history, transactions, watching and labels, whose types depend on a space or on how an
// argument is written. The headers in runtime/drivers/store say what the host gets.
#pragma once

#include <vector>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Returns null if the call is none of these.
Expr* call_store_word(Inference& in, std::string_view name, std::vector<Arg>& args, const syntax::Node& node);

}  // namespace m31::types
