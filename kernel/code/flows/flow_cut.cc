#include "kernel/code/flows/flow_cut.h"

#include <algorithm>

#include "kernel/code/flows/flow_joins.h"
#include "kernel/code/flows/followed_streams.h"
#include "kernel/code/flows/plan_text.h"
#include "kernel/code/flows/row_conditions.h"
#include "kernel/code/flows/second_attempt.h"
#include "kernel/code/flows/used_fields.h"

namespace m31::code {
namespace {

using core::Expr;
using core::FnInstance;
using core::Op;

const Expr* first_followed_flow(const Expr& expr) {
  const Expr& value = expr.op == Op::for_stream ? value_of(*expr.kids[0]) : expr;
  if (value.op == Op::if_ && value.integer == followed_flow) return &expr;
  for (const Expr* kid : expr.kids)
    if (const Expr* const found = first_followed_flow(*kid)) return found;
  return expr.op == Op::call && expects_streams(*expr.callee) ? &expr : nullptr;
}

bool holds_expr(const Expr& expr, const Expr& part) {
  return &expr == &part || std::ranges::any_of(expr.kids, [&](const Expr* kid) { return holds_expr(*kid, part); });
}

const Expr* with_other_part(const ExprBuilder& build, const Expr& expr, const Expr& part, const Expr& other) {
  if (&expr == &part) return build.copy_of(other);
  return build.with_kids(expr, [&](const Expr& kid) { return with_other_part(build, kid, part, other); });
}

class Cutter {
 public:
  Cutter(FlowFunctions& functions, FnInstance& function, Arena& arena)
      : functions_(functions), function_(function), arena_(arena) {}

  const Expr* visit(const Expr& expr, const Reading& reading) {
    if (expr.kids.empty() && expr.arms.empty() && !reading.sieve) return &expr;
    if (is_explain(expr)) return explained(expr);
    const std::optional<Plan> plan = plan_of(expr, reading);
    if (plan) plans_.push_back(*plan);
    const ExprBuilder build(arena_, function_, expr);
    if (plan && plan->mode == Plan::Mode::reduced && plan->chain.head == table_consumed_by(expr))
      return call_of_end(build, *plan);
    if (plan && plan->mode == Plan::Mode::reduced) return as_repeatable(build, expr, call_of_end(build, *plan));
    if (plan && plan->mode == Plan::Mode::in_order) return call_in_order(build, *plan);
    const Expr* const visited =
        build.with_changed_parts(expr, [&](const Expr& part) { return visit(part, reading_of(part, expr, reading)); });
    return reading.is_here ? with_key_conditions(build, visited, reading.loop_body != nullptr)
                           : as_repeatable(build, expr, visited);
  }

 private:
  ExprBuilder::Kids head_and_arguments(const FlowChain& chain) {
    ExprBuilder::Kids values{visit(*chain.head, {})};
    for (const Expr* argument : FlowFunctions::arguments_of(chain)) values.push_back(visit(*argument, {}));
    add_row_conditions({arena_, function_, *chain.head}, values, chain);
    return values;
  }

  const Expr* call_of_end(const ExprBuilder& build, const Plan& plan) {
    const Expr& call = *plan.consumer;
    const FlowChain chain = with_probes(plan.chain, function_, arena_);
    const FnInstance& end = *functions_.with_middle(*call.callee, chain);
    ExprBuilder::Kids operands = head_and_arguments(chain);
    const auto in_flow = static_cast<std::ptrdiff_t>(operands.size());
    for (const Expr* const kid : call.kids.subspan(1)) operands.push_back(visit(*kid, {}));
    const auto apply = [&](const ExprBuilder::Kids& all) {
      const ExprBuilder::Kids values(all.begin(), all.begin() + in_flow);
      const Expr* const first = in_flow == 1 ? all[0] : build.make(Op::make_tuple, end.locals[0].type, values);
      auto next = all.begin() + in_flow;
      Expr* const made = build.with_kids(call, [&](const Expr& kid) { return &kid == call.kids[0] ? first : *next++; });
      made->callee = &end;
      return made;
    };
    return has_second_attempt(plan) ? with_second_attempt(build, operands, apply) : apply(operands);
  }

  // Steps such as `uniq` may lie between a reader and the end of its flow, and some consumers are not ends.
  static const Expr* as_repeatable(const ExprBuilder& build, const Expr& written, const Expr* visited) {
    const Expr* const table = table_consumed_by(written);
    if (!table || !holds_expr(*visited, *table)) return visited;
    return with_second_attempt(build, {table}, [&](const ExprBuilder::Kids& reader) {
      return with_other_part(build, *visited, *table, *reader[0]);
    });
  }

  const Expr* call_in_order(const ExprBuilder& build, const Plan& plan) {
    const FlowChain chain = with_probes(plan.chain, function_, arena_);
    return build.call(*functions_.in_order(chain, plan.sieve), head_and_arguments(chain));
  }

  // Returns the plan that begins nearest to the source of `flow`. The others belong to arguments, or to later passes.
  std::optional<Plan> first_plan_of(const Expr& flow, const Reading& reading = {}) {
    plans_.clear();
    visit(flow, reading);
    for (const Expr* step : steps_of(flow)) {
      if (step->op == Op::call && expects_streams(*step->callee)) return first_plan_in(*step->callee);
      for (const Plan& plan : plans_)
        if (&last_step_of(*plan.chain.head) == step) return plan;
    }
    return std::nullopt;
  }

  // The flow goes on inside this function of the program.
  std::optional<Plan> first_plan_in(FnInstance function) {
    Cutter inner(functions_, function, arena_);
    const Expr* const flow = first_followed_flow(*with_used_fields(function, arena_));
    if (!flow || flow->op != Op::for_stream) return flow ? inner.first_plan_of(*flow) : std::nullopt;
    return inner.first_plan_of(*flow->kids[0], reading_of(*flow->kids[0], *flow, {}));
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
