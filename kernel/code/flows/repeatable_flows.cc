#include "kernel/code/flows/repeatable_flows.h"

#include <algorithm>
#include <cstddef>
#include <vector>

#include "kernel/code/expr_builder.h"
#include "kernel/code/flows/flow_effects.h"
#include "kernel/code/flows/flow_shape.h"
#include "kernel/code/flows/plan_text.h"
#include "kernel/code/operations.h"

namespace m31::code {
namespace {

using core::Expr;
using core::FnInstance;
using core::Op;

template <class Visit>
void for_each_below(const Expr& expr, const Visit& visit) {
  visit(expr);
  for_each_part(expr, [&](const Expr& part) { for_each_below(part, visit); });
}

template <class Test>
bool has_below(const Expr& expr, const Test& test) {
  bool is_found = false;
  for_each_below(expr, [&](const Expr& each) { is_found = is_found || test(each); });
  return is_found;
}

bool holds_flow(const types::Type* type) {
  if (!type || type->kind == types::TypeKind::fn) return false;
  return type->kind == types::TypeKind::stream || type->kind == types::TypeKind::opaque ||
         std::ranges::any_of(type->args, holds_flow);
}

bool takes_flow(const Expr& expr) {
  return std::ranges::any_of(expr.kids, [](const Expr* kid) { return holds_flow(kid->type); });
}

// A block counts as the scope of the variables that it sets, which is true of those that the checker adds. The
// program's own variables only get streams that have not begun.
bool lets_flow_escape(const Expr& expr) {
  const auto returns_flow = [](const Expr& each) { return each.op == Op::return_ && takes_flow(each); };
  const bool assigns = expr.op == Op::set_local || expr.op == Op::set_global || expr.place != nullptr;
  return holds_flow(expr.type) || (assigns && takes_flow(expr)) || has_below(expr, returns_flow);
}

bool is_stream_from_elsewhere(const Expr& expr) {
  return (expr.op == Op::local || expr.op == Op::global || expr.op == Op::field || expr.op == Op::call_closure) &&
         holds_flow(expr.type);
}

bool is_harmless_capability(std::string_view name) { return name == "clock" || name == "random"; }

bool is_plain_read(const HostOperation& operation) {
  if (operation.restart == AfterRestart::opens_stream) return operation.capability != "stdin";
  return is_harmless_capability(operation.capability) || operation.name == "sys.args" ||
         (operation.access == OperationAccess::reads && operation.restart <= AfterRestart::download);
}

bool is_written_in_program(const FnInstance& function) {
  return !function.is_of_library && !function.is_hidden && function.body &&
         (function.node || function.name.starts_with('<'));
}

}  // namespace

// The library only calls the functions that it has made or was given, so those count where they come from.
auto RepeatableFlows::own_effect(const Expr& expr, bool is_of_library) -> Effect {
  if (expr.op == Op::host) {
    const HostOperation* const operation = find_operation(expr.text);
    if (!operation) return Effect::other;
    if (is_plain_read(*operation)) return Effect::none;
    const bool is_output =
        operation->capability == "print" || expr.text.ends_with(".save") || expr.text.starts_with("host.write");
    return is_output ? Effect::output : Effect::other;
  }
  if (expr.op == Op::spawn || expr.op == Op::select || expr.op == Op::for_receiver) return Effect::other;
  if (expr.op == Op::native && expr.text == "any.bind" && calls_stored_function(expr)) return Effect::other;
  const bool is_unknown_function =
      !is_of_library && expr.op != Op::closure && expr.type && expr.type->kind == types::TypeKind::fn;
  return is_unknown_function && !std::ranges::all_of(expr.type->names, is_harmless_capability) ? Effect::other
                                                                                               : Effect::none;
}

auto RepeatableFlows::effect_of(const FnInstance& function) -> Effect {
  if (function.effects.empty()) return Effect::none;
  if (const auto known = effects_.find(&function); known != effects_.end()) return known->second;
  Effect effect = Effect::none;
  std::vector<const FnInstance*> reached{&function};
  std::unordered_set<const FnInstance*> seen{&function};
  for (std::size_t i = 0; i < reached.size() && effect != Effect::other; ++i) {
    const FnInstance& each = *reached[i];
    if (!each.body) return Effect::other;
    for_each_below(*each.body, [&](const Expr& expr) {
      effect = std::max(effect, own_effect(expr, each.is_of_library));
      if (expr.callee && !expr.callee->effects.empty() && seen.insert(expr.callee).second)
        reached.push_back(expr.callee);
    });
  }
  return effects_[&function] = effect;
}

auto RepeatableFlows::effect_of(const Expr& expr) -> Effect {
  Effect effect = Effect::none;
  for_each_below(expr, [&](const Expr& each) {
    effect = std::max({effect, own_effect(each, false), each.callee ? effect_of(*each.callee) : Effect::none});
  });
  return effect;
}

// A stage of the library may have been given any function of the types of its parameters.
bool RepeatableFlows::only_reads(const FnInstance& stage) {
  const auto is_harmless = [](const core::Local& local) {
    const auto is_allowed = [](std::string_view name) { return is_harmless_capability(name) || name == "any"; };
    return !local.type || local.type->kind != types::TypeKind::fn || std::ranges::all_of(local.type->names, is_allowed);
  };
  return (!has_effects(stage) || std::ranges::all_of(stage.effects, is_harmless_capability)) &&
         std::ranges::all_of(stage.locals, is_harmless);
}

bool RepeatableFlows::is_repeatable(const Expr& expr) {
  const auto has_no_effect = [this](const Expr* part) { return effect_of(*part) == Effect::none; };
  if (is_explain(expr)) return has_no_effect(expr.kids[explained_flow]) || is_repeatable(*expr.kids[explained_flow]);
  if (lets_flow_escape(expr)) return false;
  if (expr.op == Op::block && !expr.kids.empty())
    return std::ranges::all_of(expr.kids.first(expr.kids.size() - 1), has_no_effect) &&
           is_repeatable(*expr.kids.back());
  if (!is_library_call(expr)) return has_no_effect(&expr);
  return effect_of(*expr.callee) <= Effect::output && std::ranges::all_of(expr.kids, has_no_effect);
}

void RepeatableFlows::find_places(const Expr& expr, Places& places) {
  if (is_repeatable(expr)) {
    const Verdict verdict = has_below(expr, is_stream_from_elsewhere) ? Verdict::if_streams_only_read : Verdict::yes;
    return for_each_below(expr, [&](const Expr& each) {
      Verdict& known = places.inside.try_emplace(each.span.begin, verdict).first->second;
      known = std::min(known, verdict);
    });
  }
  if (holds_flow(expr.type) || takes_flow(expr) || expr.op == Op::call_closure)
    places.excluded.insert(expr.span.begin);
  else if (expr.op == Op::call)
    places.excluded_calls.emplace(expr.span.begin, expr.callee->name);
  for_each_part(expr, [&](const Expr& part) { find_places(part, places); });
}

auto RepeatableFlows::at(const FnInstance& function, std::uint32_t offset, std::string_view callee) -> Verdict {
  if (!is_written_in_program(function)) return Verdict::no;
  const auto [entry, is_new] = places_.try_emplace(&function);
  Places& places = entry->second;
  if (is_new) find_places(*function.body, places);
  if (places.excluded.contains(offset) || places.excluded_calls.contains({offset, callee})) return Verdict::no;
  const auto found = places.inside.find(offset);
  return found == places.inside.end() ? Verdict::no : found->second;
}

}  // namespace m31::code
