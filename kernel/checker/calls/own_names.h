// The commands that show definitions: `:names`, and `:source`, for which `name??` stands. Their answers are constants.
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Returns a table of the session's variables, functions and types. The command shows it instead, so that `_` stays.
Expr* list_own_names(Inference& in, const std::vector<Arg>& args, const syntax::Node& node);
// Shows the help, followed by each definition below a comment that says where it is.
Expr* show_source(Inference& in, std::vector<Arg> args, const syntax::Node& node);

}  // namespace m31::types
