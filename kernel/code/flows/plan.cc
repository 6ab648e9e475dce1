#include "kernel/code/flows/plan.h"

#include <algorithm>
#include <set>

#include "kernel/code/flows/flow_effects.h"
#include "kernel/code/flows/flow_roles.h"
#include "kernel/code/loop_shape.h"

namespace m31::code {
namespace {

using core::Expr;
using core::Op;

bool assigns_global(const Expr& expr, std::string_view symbol) {
  if ((expr.op == Op::set_global && expr.text == symbol) ||
      (expr.place && expr.place->is_global && expr.place->symbol == symbol))
    return true;
  return std::ranges::any_of(expr.kids, [&](const Expr* kid) { return assigns_global(*kid, symbol); }) ||
         std::ranges::any_of(expr.arms, [&](const core::SelectArm& arm) { return assigns_global(*arm.body, symbol); });
}

// Mappers are not given the values that the key function of `uniqBy` reads.
bool is_sieve(const Expr& call) {
  const core::FnInstance& callee = *call.callee;
  if (callee.name != "uniqBy") return has_role(callee.name, Role::sieve);
  return call.kids[1]->op == Op::none && callee.globals.empty() && !has_effects(callee);
}

// Returns how `expr` reads its first kid, given how its own value is read.
Reading reading_by(const Expr& expr, const Reading& of_result) {
  if (expr.op == Op::for_stream) return {true, expr.kids[1], true, nullptr, true};
  const bool is_call = is_library_call(expr);
  if (is_call ? has_role(expr.callee->name, Role::asks_reader) : expr.op != Op::native && expr.op != Op::host)
    return {};
  if (expr.op == Op::native &&
      (only_asks_stream(expr.text) || expr.text == "stream.give" || expr.text.starts_with("any.")))
    return {};
  Reading reading{.is_here = true};
  if (expr.type->kind == types::TypeKind::stream)
    reading = {.is_here = of_result.is_here, .loop_body = of_result.loop_body, .has_effects = of_result.has_effects};
  reading.has_effects |= is_call ? has_effects(*expr.callee) : expr.op == Op::host;
  if (!is_call) return reading;
  reading.is_by_item = uses_of(*expr.callee->body, 0) == 1 && loops_over_first_parameter(*expr.callee->body);
  if (is_sieve(expr)) reading.sieve = expr.callee;
  return reading;
}

// Handing over an item costs more than a native stage does, unless that matches a regular expression.
bool is_worth_handing_over(const FlowChain& chain, const Reading& reading) {
  if (reading.sieve || (reading.is_by_item && is_mapped_program(value_of(*chain.head)))) return true;
  const auto is_slow = [](const Expr* stage) {
    return is_lazy_stage(*stage) || has_role(stage_name(*stage), Role::matches_regex);
  };
  if (chain.middle.empty() || is_carrying(*chain.middle.back())) return false;
  return is_lazy_stage(*chain.middle.back()) || (reading.is_by_item && std::ranges::any_of(chain.middle, is_slow));
}

bool can_run_ahead(const FlowChain& chain, const Reading& reading) {
  // A reader with effects may change later records of a space, and would not see that if mappers had read them.
  const bool may_read_ahead = is_fresh_source(*chain.head) || (is_space(*chain.head) && !reading.has_effects);
  if (!reading.is_here || !may_read_ahead || !is_worth_handing_over(chain, reading)) return false;
  // Mappers have copies of the globals, so those must not change while the flow runs.
  return !reading.loop_body || std::ranges::none_of(chain.middle, [&](const Expr* stage) {
    return stage->op == Op::call && std::ranges::any_of(stage->callee->globals, [&](std::string_view symbol) {
             return assigns_global(*reading.loop_body, symbol);
           });
  });
}

void add_operators(const Expr& expr, std::vector<const core::Operator*>& found,
                   std::set<const core::FnInstance*>& seen) {
  for (const Expr* kid : expr.kids) add_operators(*kid, found, seen);
  if (expr.op == Op::call && !is_library_call(expr) && seen.insert(expr.callee).second)
    add_operators(*expr.callee->body, found, seen);
  if (expr.described && expr.described->kind < core::Operator::Kind::on_groups) found.push_back(expr.described);
}

}  // namespace

std::vector<const core::Operator*> operators_of(const Expr& expr) {
  std::vector<const core::Operator*> found;
  std::set<const core::FnInstance*> seen;
  add_operators(expr, found, seen);
  return found;
}

Reading reading_of(const Expr& part, const Expr& expr, const Reading& of_result) {
  if (!is_stream(part) || expr.kids.empty()) return {};
  if (expr.op == Op::block) return &part == expr.kids.back() ? of_result : Reading();
  if (expr.op == Op::if_) return of_result;
  return &part == expr.kids[0] ? reading_by(expr, of_result) : Reading();
}

std::optional<Plan> plan_of(const Expr& expr, const Reading& reading) {
  if (!reading.sieve && (expr.kids.empty() || !is_stream(*expr.kids[0]))) return std::nullopt;
  if (is_split_call(expr)) return Plan{Plan::Mode::reduced, FlowChain::of(*expr.kids[0]), &expr};
  if (FlowChain chain = FlowChain::of(expr); can_run_ahead(chain, reading))
    return Plan{Plan::Mode::in_order, std::move(chain), nullptr, reading.sieve};
  return std::nullopt;
}

}  // namespace m31::code
