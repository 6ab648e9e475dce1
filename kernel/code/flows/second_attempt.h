// A reader of a large table guesses the kinds of its columns from a sample (kernel/formats/csv/table_surveying.cc). If
// a later row contradicts them, a flow that has had no visible effect runs again, with a reader that surveys
// everything.
#pragma once

#include <functional>

#include "kernel/code/expr_builder.h"
#include "kernel/code/flows/plan.h"

namespace m31::code {

bool has_second_attempt(const Plan& plan);  // REQUIRES: its mode is `reduced`.

// Returns the reader of a table at the start of the steps that `call` consumes, if none of them has an effect.
// Otherwise it returns null.
const core::Expr* table_consumed_by(const core::Expr& call);

// `operands` are the head of the flow, and all other arguments of its stages and its end. `call` applies the end to
// such a list. Each operand is evaluated once, except for joins, which a failed attempt has used up.
const core::Expr* with_second_attempt(const ExprBuilder& build, ExprBuilder::Kids operands,
                                      const std::function<const core::Expr*(const ExprBuilder::Kids&)>& call);

}  // namespace m31::code
