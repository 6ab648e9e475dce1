#include "kernel/checker/infer/widening.h"

#include <algorithm>

namespace m31::types {
namespace {

using syntax::Span;

bool is_optional(const Type* type) { return type->kind == TypeKind::union_ && without_none(type) != type; }

bool have_same_shape(const Type* a, const Type* b) {
  constexpr TypeKind kinds[] = {TypeKind::list, TypeKind::map, TypeKind::tuple, TypeKind::record};
  return a->kind == b->kind && std::ranges::count(kinds, a->kind) && a->args.size() == b->args.size() &&
         std::ranges::equal(a->names, b->names);
}

bool has_part(const Type* type, const Type* part) {
  return type == part || std::ranges::any_of(type->args, [&](const Type* each) { return has_part(each, part); });
}

const Type* with_parts(const Type* like, const std::vector<const Type*>& parts) {
  if (like->kind == TypeKind::list) return list_of(parts[0]);
  if (like->kind == TypeKind::map) return map_of(parts[0], parts[1]);
  return like->kind == TypeKind::tuple ? tuple_of(parts) : record_of(like->names, parts);
}

// Returns the type that holds both, or null if `held` cannot be widened to it.
const Type* wider_type(const Type* held, const Type* given) {
  if (is_subset(given, held) || given->kind == TypeKind::never || is_variable(given) || is_variable(held)) return held;
  if (held->kind == TypeKind::never) return given;
  if (held->kind == TypeKind::float_ && given->kind == TypeKind::int_) return held;
  if (held->kind == TypeKind::int_ && given->kind == TypeKind::float_) return given;
  if (held->kind == TypeKind::none) return is_template(given) ? nullptr : optional_of(given);
  if (is_optional(held)) {
    const Type* some = wider_type(without_none(held), without_none(given));
    return some ? optional_of(some) : nullptr;
  }
  if (!have_same_shape(held, given)) return nullptr;
  std::vector<const Type*> parts(held->args.size());
  std::ranges::transform(held->args, given->args, parts.begin(), wider_type);
  // Two Ints may become one Float, so the keys of a map keep their type.
  if (std::ranges::count(parts, nullptr) || (held->kind == TypeKind::map && parts[0] != held->args[0])) return nullptr;
  return with_parts(held, parts);
}

class Widener {
 public:
  Widener(Inference& in, Span span) : in_(in), span_(span) {}

  Expr* convert(Expr* value, const Type* to) {
    const Type* from = in_.vars.zonk(value->type);
    if (from->args.empty() || is_subset(from, to)) return in_.coerce(value, to, span_);
    if (is_optional(to) && !is_optional(from)) return in_.coerce(convert(value, without_none(to)), to, span_);
    if (from->args.back()->kind == TypeKind::never) return in_.block_of({value, in_.empty_of(to, span_)}, span_);
    if (from->kind == TypeKind::map) {
      Expr* pairs = in_.call_word("pairs", {value}, span_, "collections");
      return in_.call_word("toMap", {convert(pairs, list_of(tuple_of(to->args)))}, span_, "collections");
    }
    std::uint32_t local = 0;
    Expr* keep = in_.copy_to_temp(value, local);
    const Access kept{from, [=, this] { return in_.read_local(local, from, span_); }};
    return in_.block_of({keep, is_optional(from)              ? optional(kept, to)
                               : from->kind == TypeKind::list ? items(kept, to)
                                                              : fields(kept, to)},
                        span_);
  }

 private:
  Expr* optional(const Access& from, const Type* to) {
    Access some;
    in_.narrowed(from, without_none(from.type), some, span_);
    Expr* is_none = in_.prim(Prim::is_none, basic(TypeKind::boolean), span_, {from.make()});
    return in_.if_expr(is_none, in_.coerce(in_.none_const(span_), to, span_), convert(some.make(), to), to, span_);
  }

  Expr* items(const Access& from, const Type* to) {
    const Type* none = basic(TypeKind::none);
    const std::uint32_t item = in_.fresh_local(from.type->args[0]);
    std::uint32_t list = 0;
    Expr* begin = in_.copy_to_temp(in_.empty_of(to, span_), list);
    Expr* wide = convert(in_.read_local(item, from.type->args[0], span_), to->args[0]);
    Expr* loop =
        in_.make(Op::for_list, none, span_,
                 {from.make(), in_.native("list.append", none, span_, {in_.read_local(list, to, span_), wide})});
    loop->index = item;
    return in_.block_of({begin, loop, in_.read_local(list, to, span_)}, span_);
  }

  Expr* fields(const Access& from, const Type* to) {
    std::vector<Expr*> parts(to->args.size());
    for (std::size_t i = 0; i < parts.size(); ++i)
      parts[i] = convert(in_.read_field(from.make(), i, from.type->args[i]), to->args[i]);
    return in_.make_with(to->kind == TypeKind::tuple ? Op::make_tuple : Op::make_record, to, span_, parts);
  }

  Inference& in_;
  const Span span_;
};

}  // namespace

bool widen_place(Inference& in, const PlaceUse& place, const Type* given, Span span) {
  const Var& var = *place.root;
  if (var.is_annotated || var.origin != Var::Origin::plain || !place.keys.empty()) return false;
  const Type* before = in.vars.zonk(var.type);
  given = in.vars.zonk(given);
  // The use of such a collection determines all of its type, with a greater effort.
  if (var.is_created_here && in.instance.effort == Effort::plain && has_part(before, basic(TypeKind::never)))
    return false;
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
  Widening& noted = in.widenings.try_emplace(var.name, type, span, !var.is_created_here).first->second;
  if (const Type* both = wider_type(noted.type, type)) noted.type = both;
  return true;
}

bool widen_argument(Inference& in, const Callable& callable, const std::vector<Arg>& args, Span span) {
  const Type* held = args.size() < 2 || !args[0].node ? nullptr : in.vars.zonk(args[0].value->type);
  if (!held || held->kind != TypeKind::list) return false;
  const Type* last = in.vars.zonk(args.back().value->type);
  for (const Type* given : {list_of(last), last}) {
    const Type* type = wider_type(held, given);
    if (!type || type == held) continue;
    std::vector<Arg> wide = args;
    wide[0].value = in.make(Op::none, type, span);
    const auto changes_it = [&](const FnDef* def) {
      return !def->params.empty() && def->params[0].is_var && in.match(*def, wide, nullptr, true);
    };
    if (std::ranges::none_of(callable.levels,
                             [&](const auto& level) { return std::ranges::any_of(level, changes_it); }))
      continue;
    const std::optional<PlaceUse> place = in.place_of(*args[0].node, false);
    return place && widen_place(in, *place, type, span);
  }
  return false;
}

bool is_wider(const Type* from, const Type* to) {
  if (from->kind == TypeKind::never || is_subset(from, to)) return true;
  if (from->kind == TypeKind::int_ && to->kind == TypeKind::float_) return true;
  if (is_optional(to)) return is_wider(without_none(from), without_none(to));
  if (is_set(from) && is_set(to)) return from->args[0]->kind == TypeKind::never;
  return have_same_shape(from, to) && std::ranges::equal(from->args, to->args, is_wider);
}

Expr* as_wider(Inference& in, Expr* value, const Type* to) {
  to = in.vars.zonk(to);
  if (to->kind == TypeKind::any) return in.coerce(value, to, value->span);
  return is_wider(in.vars.zonk(value->type), to) ? Widener(in, value->span).convert(value, to) : nullptr;
}

std::vector<Expr*> widen_earlier_globals(Inference& in, Span span) {
  std::vector<Expr*> statements;
  for (const auto& [name, wider] : in.instance.widened) {
    const auto global = in.checker.globals.find(name);
    if (!wider.is_of_earlier_cell || global == in.checker.globals.end()) continue;
    Var* empty = in.lookup(name);  // An empty collection has already been declared, to be created again.
    Expr* value =
        empty ? in.empty_of(wider.type, span) : as_wider(in, in.read_global(name, global->second, span), wider.type);
    if (!value) continue;
    if (empty) empty->type = wider.type;
    statements.push_back(in.assign_name(name, span, value, nullptr, nullptr));
    in.lookup(name)->is_created_here = false;
  }
  return statements;
}

}  // namespace m31::types
