#include "kernel/code/flows/second_attempt.h"

#include <algorithm>

#include "kernel/code/flows/flow_effects.h"
#include "kernel/code/flows/flow_joins.h"
#include "kernel/code/flows/repeatable_flows.h"
#include "kernel/code/flows/used_fields.h"
#include "kernel/code/purity.h"

namespace m31::code {
namespace {

using core::Expr;

bool may_be_table(const Expr& head) {
  const Expr& value = value_of(head);
  if (is_narrowing(value)) return may_be_table(*value.kids[0]);
  if (is_reader(value) && !is_table_reader(value)) return false;
  return head.type->args[0]->kind == types::TypeKind::any;
}

bool can_be_made_again(const Expr& table) {
  const Expr& value = value_of(table);
  if (!RepeatableFlows().only_reads(table)) return false;
  if (is_stream(value)) return is_fresh_source(*FlowChain::of(value).head);
  return value.op == core::Op::local || value.op == core::Op::global || is_pure(value) ||
         (is_split_call(value) && can_be_made_again(*value.kids[0]));
}

// If the second table is a flow, it may have a second attempt of its own, which surrounds the call.
bool starts_join(const Expr& operand) {
  return (is_library_call(operand) && operand.callee->name == "_startJoin") ||
         std::ranges::any_of(operand.kids,
                             [&](const Expr* kid) { return kid->type == operand.type && starts_join(*kid); });
}

// Lets the second attempt read the other tables again, such as those of joins. It is only made if `test` holds, and a
// source that turns out to be a pipe ends it with `failure`.
const Expr* with_sources_reopened(const ExprBuilder& build, const Expr& expr, const Expr*& test, const Expr& failure) {
  if (is_opened(expr)) {  // A stream that was taken apart has no expression for its source, so its reader opens it.
    const Expr& table = *expr.kids[0];
    const Expr* const can_reopen = build.native("table.canReopen", test->type, {build.copy_of(table)});
    test = build.if_else(test, can_reopen, build.boolean(false));
    return build.like(expr, {build.native("table.readAgain", table.type, {&table})});
  }
  const Expr* const changed = build.with_changed_parts(
      expr, [&](const Expr& part) { return with_sources_reopened(build, part, test, failure); });
  if (expr.op == core::Op::host && expr.text == "stdin") test = build.boolean(false);
  if (expr.op != core::Op::host || !expr.text.starts_with("host.files")) return changed;
  const std::uint32_t source = build.add_local(expr.type);
  const Expr* const has_files = build.native("stream.canReopen", test->type, {build.read(source)});
  return build.block(
      {build.set(source, changed), build.if_else(has_files, build.read(source), build.copy_of(failure))});
}

}  // namespace

// A function that only leads to an end gets its own plan, but by then its joins have been made.
bool has_second_attempt(const Plan& plan) {
  const core::FnInstance& end = *plan.consumer->callee;
  if (!may_be_table(*plan.chain.head) || std::ranges::count(end.effects, "print") > 0) return false;
  bool has_join = false;
  for (const Expr* const stage : plan.chain.middle) {
    if (is_probe(*stage) || (is_join(*stage) && !can_be_made_again(*stage->kids[1]))) return false;
    has_join |= is_join(*stage);
  }
  return has_join || is_end(end);
}

const Expr* table_consumed_by(const Expr& call) {
  const auto is_repeatable = [](const Expr* argument) { return !is_stream(*argument) && can_be_made_again(*argument); };
  if (is_stream(call) || call.op != core::Op::call) return nullptr;
  const Expr* step = &call;
  while (is_library_call(*step) && !step->kids.empty() && is_stream(*step->kids[0]) && !has_effects(*step->callee) &&
         (step->callee->name == "_counted" || std::ranges::all_of(step->kids.subspan(1), is_repeatable)))
    step = step->kids[0];
  return is_table_reader(*step) || (is_narrowing(*step) && may_be_table(*step)) ? step : nullptr;
}

const Expr* with_second_attempt(const ExprBuilder& build, ExprBuilder::Kids operands,
                                const std::function<const Expr*(const ExprBuilder::Kids&)>& call) {
  const types::Type* const bool_type = types::basic(types::TypeKind::boolean);
  ExprBuilder::Kids statements;
  const auto keep = [&](const Expr* value) {
    const std::uint32_t local = build.add_local(value->type);
    statements.push_back(build.set(local, value));
    return build.read(local);
  };
  for (const Expr*& operand : operands)
    if (operand->op != core::Op::none && operand->op != core::Op::string && !starts_join(*operand))
      operand = keep(operand);
  ExprBuilder::Kids again;
  for (const Expr* const operand : operands) again.push_back(build.copy_of(*operand));
  const auto ask = [&](std::string_view name, const types::Type* type) {
    return build.native(name, type, {build.copy_of(*operands[0])});
  };
  again[0] = ask("table.readAgain", operands[0]->type);

  const Expr* const was_unread = keep(ask("table.isUnread", bool_type));
  const Expr* may_repeat = build.if_else(was_unread, ask("table.canReadAgain", bool_type), build.boolean(false));
  const std::uint32_t error = build.add_local(types::basic(types::TypeKind::any));
  const Expr* const failure = build.make(core::Op::raise, types::basic(types::TypeKind::never), {build.read(error)});
  const Expr* const attempt = with_sources_reopened(build, *call(again), may_repeat, *failure);
  const Expr* const handler = build.if_else(may_repeat, attempt, failure);
  statements.push_back(build.make(core::Op::try_, handler->type, {call(operands), handler}, error));
  return build.block(statements);
}

}  // namespace m31::code
