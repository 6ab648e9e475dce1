// Tells a reader of files the conditions with which the filters of its flow begin
// (kernel/data/row_condition.h).
#pragma once

#include "kernel/code/expr_builder.h"
#include "kernel/code/flows/flow_shape.h"

namespace m31::code {

// Returns `head`, which stands for the head of the chain, or an expression that also tells it the conditions.
// REQUIRES: no global that the stages read changes while the flow runs.
const core::Expr* with_row_conditions(const ExprBuilder& build, const core::Expr* head, const FlowChain& chain);
// Does the same for `reader | withKeys | filter(..)` in a flow that is not split. Other expressions stay unchanged.
const core::Expr* with_key_conditions(const ExprBuilder& build, const core::Expr* stage, bool may_globals_change);

}  // namespace m31::code
