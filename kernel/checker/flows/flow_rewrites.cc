#include "kernel/checker/flows/flow_rewrites.h"

#include <algorithm>

#include "kernel/checker/flows/flow_operators.h"
#include "kernel/checker/flows/written_rows.h"
#include "kernel/code/flows/flow_roles.h"
#include "kernel/code/purity.h"

namespace m31::types {

std::string_view called_name(const Expr& call) { return call.op == Op::native ? call.text : library_callee(call); }

std::string_view list_function_of(const Expr& call) {
  const std::string_view name = called_name(call);
  return name.ends_with(".list") ? name.substr(0, name.find('.')) : name;
}

// Without an argument, `dropMissing` depends on the columns of later rows.
bool is_stage_of_list(const Expr& call) {
  using enum code::Role;
  const std::string_view name = list_function_of(call);
  const auto has = [&](code::Role role) { return code::has_role(name, role); };
  if (has(stops_early) || (name == "dropMissing" && call.kids.size() == 1)) return false;
  return has(lazy_stage) || has(drops_items) || has(sieve) || has(carries) || has(in_order);
}

bool is_plain_argument(const Expr& argument) {
  const bool is_of_parts = argument.op == Op::make_tuple || argument.op == Op::field;
  return code::is_constant(argument) || argument.op == Op::none || argument.op == Op::local ||
         argument.op == Op::global ||
         (is_of_parts && std::ranges::all_of(argument.kids, [](const Expr* kid) { return is_plain_argument(*kid); }));
}

bool has_any_effect(Inference& in, const Expr& argument) {
  if (code::stays_in_its_function(argument.op) || argument.op == Op::call_closure || argument.place) return true;
  const auto use_callee = [&] {
    in.instance.uses.push_back(&in.checker.instance_of(argument.callee));
    return in.none_const(argument.span);
  };
  return (argument.op == Op::call && in.try_inferring(use_callee).has_effects) ||
         std::ranges::any_of(argument.kids, [&](const Expr* kid) { return has_any_effect(in, *kid); });
}

std::pair<Expr*, Expr*> evaluated_once(Inference& in, const Expr& argument) {
  const auto copy = [&] { return &(*in.none_const(argument.span) = argument); };
  if (argument.kids.empty() && is_plain_argument(argument)) return {copy(), copy()};
  std::uint32_t local = 0;
  Expr* const keep = in.copy_to_temp(copy(), local);
  const auto read = [&] { return in.read_local(local, argument.type, argument.span); };
  return {in.block_of({keep, read()}, argument.span), read()};
}

Expr* call_after_stages(Inference& in, std::string_view function, std::vector<Expr*> values, std::string_view finisher,
                        const core::Operator& what, syntax::Span span) {
  for (Expr*& argument : std::span(values).subspan(1)) {
    if (finisher.empty() || is_plain_argument(*argument)) continue;
    const auto [input, again] = evaluated_once(in, *values[0]);
    values[0] = input;
    const std::uint32_t error = in.fresh_local(basic(TypeKind::any));
    Expr* const raise = in.make(Op::raise, basic(TypeKind::never), argument->span,
                                {in.read_local(error, basic(TypeKind::any), argument->span)});
    argument = in.make(Op::try_, argument->type, argument->span,
                       {argument, in.block_of({in.call_word(finisher, {again}, span), raise}, span)});
    argument->index = error;
  }
  return described(in, in.call_word(function, values, span), what);
}

Expr* with_last_value(Inference& in, const Expr& block, const ResultRewrite& rewrite) {
  if ((block.op != Op::block && block.op != Op::return_) || block.kids.empty()) return rewrite(in, block);
  std::vector<Expr*> kids = changeable_kids(block);
  kids.back() = with_last_value(in, *kids.back(), rewrite);
  return kids.back() ? in.block_of(kids, block.span) : nullptr;
}

bool returns_held_data(Inference& in, const Expr& call) {
  const TypeKind kind = in.vars.resolve(call.type)->kind;
  if (call.op != Op::call || !library_callee(call).empty() || (kind != TypeKind::list && kind != TypeKind::map) ||
      !operator_behind(call))
    return false;
  const Instance& callee = in.checker.instance_of(call.callee);
  return (callee.def || callee.lambda) && callee.state == Instance::State::done && !callee.uses_parent;
}

Expr* call_with_result(Inference& in, const Expr& call, const std::string& form, const ResultRewrite& rewrite) {
  Instance* const second = in.checker.instantiate_again(in.checker.instance_of(call.callee), form, rewrite,
                                                        {&in.instance, in.context.source, call.span});
  if (!second) return in.error(call.span, "the program has too many functions");
  Expr* const made = in.call_instance(second, changeable_kids(call), call.span);
  if (const core::Operator* const inner = operator_behind(*made)) declined(in, call, inner->why_not);
  return made;
}

}  // namespace m31::types
