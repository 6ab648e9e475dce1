#include "kernel/checker/infer/widening.h"

#include <algorithm>
#include <ranges>

#include "kernel/checker/infer/conversion.h"
#include "kernel/checker/infer/part_conversions.h"

namespace m31::types {
namespace {

using syntax::Span;

bool is_optional(const Type* type) { return type->kind == TypeKind::union_ && without_none(type) != type; }

bool is_container(const Type* type) {
  constexpr TypeKind kinds[] = {TypeKind::list, TypeKind::map, TypeKind::tuple, TypeKind::record, TypeKind::named};
  return std::ranges::count(kinds, type->kind) > 0;
}

bool have_same_shape(const Type* a, const Type* b) {
  return a->kind == b->kind && is_container(a) && a->decl == b->decl && a->args.size() == b->args.size() &&
         std::ranges::is_permutation(a->names, b->names);
}

// Returns the part of `other` that corresponds to this part of `type`, which has the same shape.
const Type* counterpart(const Type* type, std::size_t part, const Type* other) {
  return other->args[type->kind == TypeKind::record ? field_index(other, type->names[part]) : part];
}

bool has_part(const Type* type, const Type* part) {
  return type == part || std::ranges::any_of(type->args, [&](const Type* each) { return has_part(each, part); });
}

const Type* with_parts(const Type* like, const std::vector<const Type*>& parts) {
  if (like->kind == TypeKind::list) return list_of(parts[0]);
  if (like->kind == TypeKind::map) return map_of(parts[0], parts[1]);
  if (like->kind == TypeKind::tuple) return tuple_of(parts);
  if (like->kind == TypeKind::record) return record_of(like->names, parts);
  const Type* const named = named_of(like->decl, parts);
  complete_named(named);
  return named;
}

// Returns the type that the other arguments of a call imply for one parameter, or null if they do not fit.
const Type* type_implied(Inference& in, const Match& match, const std::vector<Arg>& args, std::size_t parameter) {
  const std::size_t mark = in.vars.mark();
  TypeArgs type_args;
  const std::vector<const Type*> types = in.param_types(*match.def, type_args);
  bool all_fit = true;
  for (std::size_t i = 0; all_fit && i < types.size(); ++i) {
    if (match.def->params[i].is_var || !types[i] || match.arg_of_param[i] < 0) continue;
    const Expr& value = *args[match.arg_of_param[i]].value;
    all_fit = conversion(in, value, types[i], Leniency::mixed_numbers).has_value();
    if (in.vars.resolve(value.type)->kind == TypeKind::any) in.fill_with_any(types[i], true);
  }
  const Type* const implied = all_fit ? in.vars.zonk(types[parameter]) : nullptr;
  in.vars.rollback(mark);
  return implied;
}

}  // namespace

const Type* wider_type(const Type* held, const Type* given) {
  if (is_subset(given, held) || given->kind == TypeKind::never || is_variable(given) || is_variable(held)) return held;
  if (held->kind == TypeKind::never) return given;
  if (held->kind == TypeKind::any) return held;
  if (given->kind == TypeKind::any) return is_vacant(held) ? given : held;  // Otherwise the value is cast.
  if (held->kind == TypeKind::float_ && given->kind == TypeKind::int_) return held;
  if (held->kind == TypeKind::int_ && given->kind == TypeKind::float_) return given;
  if (held->kind == TypeKind::none) return is_template(given) ? nullptr : optional_of(given);
  if (is_optional(held)) {
    const Type* some = wider_type(without_none(held), without_none(given));
    return some ? optional_of(some) : nullptr;
  }
  if (!have_same_shape(held, given)) return nullptr;
  std::vector<const Type*> parts(held->args.size());
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const Type* const part = held->args[i];
    parts[i] = wider_type(part, counterpart(held, i, given));
    // Two Ints may become one Float, so keys only get a type if they have none. So do the arguments of a named type.
    const bool is_fixed = held->kind == TypeKind::named || (held->kind == TypeKind::map && i == 0);
    if (!parts[i] || (is_fixed && parts[i] != part && part->kind != TypeKind::never)) return nullptr;
  }
  return with_parts(held, parts);
}

bool is_vacant(const Type* type) {
  return type->kind == TypeKind::none || type->kind == TypeKind::never || is_variable(type) ||
         (is_optional(type) && is_vacant(without_none(type))) ||
         (is_container(type) && std::ranges::any_of(type->args, is_vacant));
}

const Type* expected_in(Inference& in, const PlaceUse& place) {
  const auto opened = [&](const auto& self, const Type* type) -> const Type* {
    if (type->kind == TypeKind::none || type->kind == TypeKind::never) return in.vars.fresh();
    if (!is_vacant(type) || is_variable(type) || type->kind == TypeKind::named) return type;
    if (is_optional(type)) return optional_of(self(self, without_none(type)));
    std::vector<const Type*> parts;
    for (const Type* part : type->args) parts.push_back(self(self, part));
    return with_parts(type, parts);
  };
  const Type* const type = in.vars.zonk(place.type);
  return is_vacant(type) && !place.root->is_annotated ? opened(opened, type) : place.type;
}

bool widen_place(Inference& in, const PlaceUse& place, const Type* given, Span span) {
  const Var& var = *place.root;
  // The use of such a collection determines all of its type, with a greater effort.
  const bool waits = var.is_created_here && in.instance.effort == Effort::plain &&
                     has_part(in.vars.zonk(var.type), basic(TypeKind::never));
  return !waits && widen_place_now(in, place, given, span);
}

bool widen_place_now(Inference& in, const PlaceUse& place, const Type* given, Span span) {
  const Var& var = *place.root;
  const bool is_of_caller = var.is_var_param && in.instance.def && !in.instance.def->params[var.local].type;
  if (var.is_annotated || (var.origin != Var::Origin::plain && !is_of_caller) || !place.keys.empty()) return false;
  const Type* before = in.vars.zonk(var.type);
  given = in.vars.zonk(given);
  if (!before->args.empty() && has_part(given, before)) return false;  // It would grow in every round.
  const Type* type = wider_type(in.vars.zonk(place.type), given);
  for (std::size_t i = place.steps.size(); type && i-- > 0;) {
    const core::Step& step = place.steps[i];
    const Type* container = in.vars.zonk(step.container);
    if (container->kind == TypeKind::named) return false;
    std::vector<const Type*> parts(container->args.begin(), container->args.end());
    parts[step.kind == core::Step::Kind::field ? step.index : parts.size() - 1] = type;
    type = with_parts(container, parts);
  }
  const auto hint = in.instance.name_hints.find(var.name);
  if (!type || type == before || (hint != in.instance.name_hints.end() && in.vars.zonk(hint->second) == type))
    return false;
  if (is_of_caller) {
    in.instance.wider_arguments.try_emplace(var.local, type);
    return false;
  }
  Widening& noted = in.widenings.try_emplace(var.name, type, span, !var.is_created_here).first->second;
  if (const Type* both = wider_type(noted.type, type)) noted.type = both;
  return true;
}

bool widen_for_any(Inference& in, const PlaceUse& place, const Type* given, Span span) {
  return Inference::holds_any(in.vars.zonk(given)) && is_vacant(in.vars.zonk(place.type)) &&
         widen_place_now(in, place, given, span);
}

bool widen_argument(Inference& in, const Callable& callable, const std::vector<Arg>& args, Span span,
                    bool only_vacant) {
  const auto is_candidate = [&](const Arg& arg) {
    return arg.node && (!only_vacant || is_vacant(in.vars.zonk(arg.value->type)));
  };
  for (const FnDef* def : callable.levels | std::views::join) {
    if (std::ranges::none_of(def->params, &ParamDef::is_var) || std::ranges::none_of(args, is_candidate)) continue;
    const std::optional<Match> match = match_ignoring_types(in, *def, args);
    for (std::size_t i = 0; match && i < def->params.size(); ++i) {
      const int at = match->arg_of_param[i];
      if (!def->params[i].is_var || !def->params[i].type || at < 0 || !is_candidate(args[at])) continue;
      const Type *const held = in.vars.zonk(args[at].value->type), *const implied = type_implied(in, *match, args, i);
      if (!implied) continue;
      const bool may_be_none = is_subset(basic(TypeKind::none), held);
      const Type* const type = wider_type(held, may_be_none ? implied : without_none(implied));
      if (!type || type == held || (is_optional(type) && !is_optional(implied))) continue;
      const std::optional<PlaceUse> place = in.place_of(*args[at].node, false);
      if (place && (widen_for_any(in, *place, type, span) || widen_place(in, *place, type, span))) return true;
    }
  }
  return false;
}

bool widen_for_callee(Inference& in, const Expr& call, std::size_t parameter, const PlaceUse& place) {
  const auto callee = std::ranges::find(in.instance.uses, call.callee, &Instance::core);
  if (callee == in.instance.uses.end()) return false;
  const auto wider = (*callee)->wider_arguments.find(parameter);
  return wider != (*callee)->wider_arguments.end() && widen_place_now(in, place, wider->second, call.span);
}

bool is_wider(Inference& in, const Type* from, const Type* to) {
  const std::size_t mark = in.vars.mark();
  const bool fits = fits_by_parts(in, from, to, true);
  in.vars.rollback(mark);
  return fits;
}

Expr* as_wider(Inference& in, Expr* value, const Type* to) {
  return converted(in, value, to, Leniency::widening, value->span);
}

}  // namespace m31::types
