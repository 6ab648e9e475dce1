// Tells a reader of files the conditions with which the filters of its flow begin, and the range of the keys of a join
// after them (kernel/data/row_condition.h).
#pragma once

#include "kernel/code/expr_builder.h"
#include "kernel/code/flows/flow_shape.h"

namespace m31::code {

// `values` has the expressions for the head of the chain and for FlowFunctions::arguments_of. This changes them so that
// they also tell the head its conditions. REQUIRES: no global that the stages read changes while the flow runs.
void add_row_conditions(const ExprBuilder& build, ExprBuilder::Kids& values, const FlowChain& chain);
// Does the same for `reader | withKeys | filter(..)` in a flow that is not split. Other expressions stay unchanged.
const core::Expr* with_key_conditions(const ExprBuilder& build, const core::Expr* stage, bool may_globals_change);

}  // namespace m31::code
