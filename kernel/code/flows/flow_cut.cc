#include "kernel/code/flows/flow_cut.h"

#include <algorithm>

#include "kernel/code/flows/flow_joins.h"
#include "kernel/code/flows/plan_text.h"

namespace m31::code {
namespace {

using core::Expr;
using core::FnInstance;
using core::Op;

class Cutter {
 public:
  Cutter(FlowFunctions& functions, FnInstance& function, Arena& arena)
      : functions_(functions), function_(function), arena_(arena) {}

  const Expr* visit(const Expr& expr, const Reading& reading) {
    if (expr.kids.empty() && expr.arms.empty()) return &expr;
    if (is_explain(expr)) return explained(expr);
    const std::optional<Plan> plan = plan_of(expr, reading);
    if (plan) plans_.push_back(*plan);
    const ExprBuilder build(arena_, function_, expr);
    if (plan && plan->mode == Plan::Mode::reduced) return call_of_end(build, *plan);
    if (plan && plan->mode == Plan::Mode::in_order) return call_in_order(build, *plan);
    return build.with_changed_parts(expr,
                                    [&](const Expr& part) { return visit(part, reading_of(part, expr, reading)); });
  }

 private:
  ExprBuilder::Kids head_and_arguments(const FlowChain& chain) {
    ExprBuilder::Kids values{visit(*chain.head, {})};
    for (const Expr* argument : FlowFunctions::arguments_of(chain)) values.push_back(visit(*argument, {}));
    return values;
  }

  const Expr* call_of_end(const ExprBuilder& build, const Plan& plan) {
    const Expr& call = *plan.consumer;
    const FlowChain chain = with_probes(plan.chain, function_, arena_);
    const FnInstance& end = *functions_.with_middle(*call.callee, chain);
    const ExprBuilder::Kids values = head_and_arguments(chain);
    const Expr* const first = values.size() == 1 ? values[0] : build.make(Op::make_tuple, end.locals[0].type, values);
    Expr* const made =
        build.with_kids(call, [&](const Expr& kid) { return &kid == call.kids[0] ? first : visit(kid, {}); });
    made->callee = &end;
    return made;
  }

  const Expr* call_in_order(const ExprBuilder& build, const Plan& plan) {
    const FlowChain chain = with_probes(plan.chain, function_, arena_);
    return build.call(*functions_.in_order(chain, plan.sieve), head_and_arguments(chain));
  }

  // Returns the plan that begins nearest to the source of `flow`. The others belong to arguments, or to later passes.
  std::optional<Plan> first_plan_of(const Expr& flow) {
    plans_.clear();
    visit(flow, {});
    for (const Expr* step : steps_of(flow))
      for (const Plan& plan : plans_)
        if (&value_of(*plan.chain.head) == step) return plan;
    return std::nullopt;
  }

  const Expr* explained(const Expr& explain) {
    const std::optional<Plan> plan = first_plan_of(*explain.kids[explained_flow]);
    return plan_text(explain, plan ? &*plan : nullptr, function_, arena_);
  }

  FlowFunctions& functions_;
  FnInstance& function_;
  Arena& arena_;
  std::vector<Plan> plans_;
};

}  // namespace

const Expr* with_split_flows(FnInstance& function, FlowFunctions& functions, Arena& arena) {
  return Cutter(functions, function, arena).visit(*function.body, {});
}

}  // namespace m31::code
