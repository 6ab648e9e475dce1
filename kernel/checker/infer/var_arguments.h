// Each `var` argument is taken out of its place and put back after the call. If two of them overlapped, one change
// would be lost, so that is an error: when the program is checked if it is certain, and otherwise before the call runs.
#pragma once

#include <vector>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Adds the tests that have to run before the call to `before`. Their keys are then evaluated there, and only there.
void separate_var_arguments(Inference& in, const Match& match, std::vector<Arg>& args, std::vector<Expr*>& before);

}  // namespace m31::types
