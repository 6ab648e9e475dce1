// Makes the code of `explain` from the flow as it would run, after the rewrites of the checker and of flow_rules.h.
#pragma once

#include <cstdint>
#include <vector>

#include "kernel/base/arena.h"
#include "kernel/code/flows/plan.h"

namespace m31::code {

// The checker passes these to the native word `explain.plan`, which never runs (kernel/checker/flows/explain.cc).
enum ExplainedPart : std::uint8_t {
  explained_source,
  explained_source_line,  // This is the first line, unless the source can be opened and asked for it.
  explained_store_plan,   // This follows the first line.
  explained_pattern,      // followed_streams.h puts what it predicts of the source here.
  explained_flow,
  explained_steps,  // From here on, there is a string with the text and the span of each step of the pipeline.
};

inline bool is_explain(const core::Expr& expr) { return expr.op == core::Op::native && expr.text == "explain.plan"; }

// Returns the call that computes the value of `flow`, provided that its streams are as predicted.
const core::Expr& last_step_of(const core::Expr& flow);
// Returns the source of the flow, and then each call that is applied to it.
std::vector<const core::Expr*> steps_of(const core::Expr& flow);

// Returns the code that takes the place of `explain`. `plan` is null if the flow is not split.
const core::Expr* plan_text(const core::Expr& explain, const Plan* plan, core::FnInstance& function, Arena& arena);

}  // namespace m31::code
