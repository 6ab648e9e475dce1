#include "kernel/checker/infer/destructure.h"

#include <string>
#include <vector>

#include "kernel/checker/infer/iterables.h"
#include "kernel/checker/infer/pattern_checker.h"
#include "kernel/checker/infer/widening.h"
#include "kernel/syntax/targets.h"

namespace m31::types {
namespace {

using syntax::Kind;
using syntax::Node;

std::string name_of_part(std::size_t number) { return "part@" + std::to_string(number); }

// Returns the pattern that binds a numbered name for each place in the target, and appends those places to `places`.
const Node* pattern_for(Arena& arena, const Node& target, std::vector<const Node*>& places) {
  Node* pattern = arena.make<Node>(Node{.span = target.span});
  std::vector<const Node*> kids;
  if (syntax::takes_apart(target)) {
    pattern->kind = target.is(Kind::tuple)    ? Kind::pat_tuple
                    : target.is(Kind::list)   ? Kind::pat_list
                    : target.is(Kind::record) ? Kind::pat_record
                    : target.is(Kind::call)   ? Kind::pat_ctor
                                              : Kind::pat_field;
    pattern->text = target.text;
    if (target.is(Kind::call)) kids.push_back(&target[0]);
    for (const Node* part : syntax::parts_of_target(target)) kids.push_back(pattern_for(arena, *part, places));
  } else {
    pattern->kind = Kind::pat_bind;
    pattern->text = arena.copy(std::string_view(name_of_part(places.size())));
    kids.push_back(arena.make<Node>());
    places.push_back(&target);
  }
  pattern->kids = arena.copy(kids);
  return pattern;
}

Expr* assign_parts(Inference& in, const Node& target, Expr* value) {
  if (target.is(Kind::tuple) || target.is(Kind::list)) value = as_list_to_unpack(in, value, target.size());
  const Type* type = in.known(value->type, value->span);
  std::vector<const Node*> places;
  const Node* pattern = pattern_for(in.checker.arena, target, places);
  std::uint32_t local = 0;
  std::vector<Expr*> steps{type->kind == TypeKind::never ? value : in.copy_to_temp(value, local)};
  const std::size_t scope = in.push_scope();
  const auto whole = [&] {
    return type->kind == TypeKind::never ? in.poison(target.span) : in.read_local(local, type, target.span);
  };
  steps.push_back(PatternChecker(in).bind_irrefutable(*pattern, {type, whole}));
  std::vector<Expr*> parts(places.size());
  for (std::size_t i = 0; i < places.size(); ++i) {
    Var* part = in.lookup(name_of_part(i));
    parts[i] = part ? in.read_var(*part, places[i]->span) : in.poison(places[i]->span);
  }
  in.pop_scope(scope);
  for (std::size_t i = 0; i < places.size(); ++i) steps.push_back(assign_target(in, *places[i], parts[i]));
  steps.push_back(in.none_const(target.span));
  return in.block_of(steps, target.span);
}

}  // namespace

Expr* assign_target(Inference& in, const Node& target, Expr* value) {
  if (target.is(Kind::name)) return in.assign_name(target.text, target.span, value, nullptr, nullptr);
  if (syntax::takes_apart(target)) return assign_parts(in, target, value);
  std::optional<PlaceUse> place = in.place_of(target, true);
  if (!place || (!in.converts(value, place->type) && widen_place(in, *place, value->type, target.span)))
    return in.none_const(target.span);
  in.forget_changed(target);
  return in.set_place(*place, in.coerce(value, place->type, target.span), target.span);
}

}  // namespace m31::types
