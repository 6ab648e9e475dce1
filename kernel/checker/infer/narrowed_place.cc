#include "kernel/checker/infer/narrowed_place.h"

#include "kernel/checker/flows/group_uses.h"

namespace m31::types {

using syntax::Kind;
using syntax::Node;
using syntax::Span;

namespace {

// The innermost part of a target of which a test told more than its declaration does.
const Node* narrowed_part(Inference& in, const Node& target) {
  for (const Node* at = &target; (at->is(Kind::member) || at->is(Kind::index)) && at->size() > 0;) {
    at = at->kids[0];
    if (!at->is(Kind::name) && !at->is(Kind::member)) continue;
    const std::optional<Path> path = in.path_of(*at);
    if (path && in.fact_of(path->key, path->type) != path->type) return at;
  }
  return nullptr;
}

const Node* with_name(Arena& arena, const Node& target, const Node& part, const Node* name) {
  if (&target == &part) return name;
  std::vector<const Node*> kids(target.kids.begin(), target.kids.end());
  kids[0] = with_name(arena, target[0], part, name);
  return node_with_kids(arena, target, kids);
}

}  // namespace

HiddenVariable hidden_variable(Inference& in, std::string name, const Type* type, Span at) {
  name += std::to_string(in.hidden_names++);      // not its place in the text: code that came from elsewhere has none
  Var* var = in.declare(name, type, at, Var::Origin::plain);
  in.set_assigned(*var);
  Arena& arena = in.checker.arena;
  return {var, node_with_kids(arena, {.kind = Kind::name, .span = at, .text = arena.copy(std::string_view(name))}, {})};
}

std::optional<NarrowedPlace> narrowed_place(Inference& in, const Node& target) {
  const Node* part = narrowed_part(in, target);
  if (!part) return std::nullopt;
  Expr* taken = in.infer(*part);
  const Type* type = in.known(taken->type, part->span);
  if (type->kind == TypeKind::never) return std::nullopt;
  const HiddenVariable held = hidden_variable(in, "part@", type, part->span);
  const std::optional<Path> whole = in.path_of(target);
  const Type* known = whole ? in.fact_of(whole->key, whole->type) : nullptr;
  const auto put_back = [&in, part, held, type, whole, known, change = target.span] {
    Expr* done = nullptr;
    if (part->is(Kind::name)) {
      if (Var* var = in.lookup(part->text); var && var->origin != Var::Origin::plain) in.note_change(*var, change, part->span.begin);
      done = in.assign_name(part->text, part->span, in.read_local(held.var->local, type, part->span), nullptr, nullptr);
    } else {
      done = in.assign_place(*part, "=", *held.name);
    }
    if (whole && known != whole->type) in.learn(*whole, known);      // what was known of the place itself goes on to hold
    return done;
  };
  return NarrowedPlace{with_name(in.checker.arena, target, *part, held.name), in.set_local(held.var->local, taken, part->span), put_back};
}

// The value is evaluated before the part is taken out: then nothing else holds that.
Expr* assign_narrowed(Inference& in, const NarrowedPlace& narrowed, const Node& target, std::string_view op, const Node& value_node) {
  const Span span{target.span.begin, value_node.span.end};
  const Node* value = &value_node;
  const Type* given = nullptr;
  std::vector<Expr*> steps;
  if (op == "=") {
    const std::optional<PlaceUse> place = in.place_of(*narrowed.place, false);
    if (!place) return in.poison(span);
    Expr* made = in.infer(value_node, in.vars.resolve(place->type));
    given = in.vars.resolve(made->type);
    made = in.coerce(made, place->type, value_node.span, target.is(Kind::member) ? "the field `" + std::string(target.text) + "`" : "an element");
    if (in.vars.resolve(made->type)->kind == TypeKind::never) return made;
    const HiddenVariable kept = hidden_variable(in, "value@", made->type, value_node.span);
    steps.push_back(in.set_local(kept.var->local, made, value_node.span));
    value = kept.name;
  }
  steps.push_back(narrowed.take);
  steps.push_back(in.assign_place(*narrowed.place, op, *value));
  steps.push_back(narrowed.put_back());
  const std::optional<Path> path = given ? in.path_of(target) : std::nullopt;
  if (path) in.forget(path->key);
  if (path && given->kind != TypeKind::none && !is_subset(basic(TypeKind::none), given)) in.learn(*path, given);
  return in.block_of(steps, span);
}

}  // namespace m31::types
