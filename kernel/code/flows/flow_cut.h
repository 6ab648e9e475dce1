// The rule that replaces each flow that has a plan (plan.h) by a call of a function that can split it
// (flow_functions.h). It also replaces each call of `explain` by the description of those plans.
#pragma once

#include "kernel/code/flows/flow_functions.h"

namespace m31::code {

const core::Expr* with_split_flows(core::FnInstance& function, FlowFunctions& functions, Arena& arena);

}  // namespace m31::code
