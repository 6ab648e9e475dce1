// Places: a variable followed by fields and indices, and what changes them.
#include <algorithm>
#include <utility>

#include "kernel/checker/infer/earlier_variables.h"
#include "kernel/checker/advice/foreign_calls.h"
#include "kernel/checker/infer/inference.h"
#include "kernel/checker/advice/int_division.h"
#include "kernel/checker/infer/narrowed_place.h"
#include "kernel/checker/infer/widening.h"

namespace m31::types {

using syntax::Kind;
using syntax::Node;
using syntax::Span;

namespace {

// The object never has a value, like an element of a collection that is always empty. It is read, so that the program raises the usual error.
std::nullopt_t no_place(Inference& in, const Node& object) {
  in.infer(object);
  return std::nullopt;
}

bool is_rooted_in_variable(Inference& in, const Node& place) {
  return place.is(Kind::name) ? in.lookup(place.text) != nullptr : place.size() > 0 && is_rooted_in_variable(in, place[0]);
}

}  // namespace

// Null with a message when it cannot be changed; null without one when it is no place at all.
std::optional<PlaceUse> Inference::place_of(const Node& node, bool for_change) {
  if (node.is(Kind::expr_stmt) && node.size() == 1) return place_of(node[0], for_change);
  if (node.is(Kind::block) && node.size() == 1) return place_of(node[0], for_change);
  if (node.is(Kind::name)) {
    Var* var = variable_to_change(*this, node.text, node.span);
    if (!var) {
      if (checker.globals.count(node.text))
        error(node.span, "`" + std::string(node.text) + "` is a top-level variable, which a function can read but not modify",
              "pass it as a `var` parameter, or return the new value");
      else if (!says_constant(node))
        unknown_name(node.text, node.span, "the name", names_in_scope());
      return std::nullopt;
    }
    if (fact_of(key_of(*var), var->type) == basic(TypeKind::never)) return no_place(*this, node);
    if (!has_value(*var)) {
      error(node.span, "`" + var->name + "` may have no value here", "assign a value to it first");
      return std::nullopt;
    }
    if (var->is_global) {
      instance.globals[var->name] = var->type;
      Global& global = checker.globals[var->name];
      global.constant = nullptr;
      if (!global.type) global.type = var->type;
      checker.note_defined(var->name);
    }
    if (for_change && var->origin != Var::Origin::plain && !var->is_var_param) note_change(*var, node.span, node.span.begin);
    if (for_change) note_write(*var, node.span);
    PlaceUse place;
    place.root = var;
    place.type = var->type;
    return place;
  }
  if (node.is(Kind::member)) {
    if (qualifier_of(node[0])) return std::nullopt;
    std::optional<PlaceUse> place = place_of(node[0], for_change);
    if (!place) return std::nullopt;
    const Type* type = known(place->type, node[0].span);
    if (type->kind == TypeKind::never) return no_place(*this, node[0]);
    if (type->kind == TypeKind::any) {
      place->keys.push_back(coerce(string_const(node.text, node.span), type, node.span));
      return place;
    }
    int index = field_index(type, node.text);
    if (index < 0 || (type->kind == TypeKind::named && type->constructors.empty())) {
      std::size_t errors = reporter.error_count();
      Span name_span{node.span.end - static_cast<std::uint32_t>(node.text.size()), node.span.end};
      member_of(make(Op::none, type, node[0].span), node.text, node, name_span);
      if (reporter.error_count() == errors) error(node.span, "this part of the value cannot be modified");
      return std::nullopt;
    }
    core::Step step;
    step.kind = core::Step::Kind::field;
    step.index = static_cast<std::uint32_t>(index);
    step.container = type;
    step.part = type->kind == TypeKind::named ? type->constructors[0].types[step.index] : type->args[step.index];
    place->steps.push_back(step);
    place->type = step.part;
    return place;
  }
  if (node.is(Kind::index)) {
    std::optional<PlaceUse> place = place_of(node[0], for_change);
    if (!place) return std::nullopt;
    for (std::size_t i = 1; i < node.size(); ++i) {
      const Type* type = known(place->type, node[0].span);
      if (type->kind == TypeKind::never) {
        no_place(*this, node[0]);
        infer(node[i]);
        return std::nullopt;
      }
      if (type->kind == TypeKind::any) {
        place->keys.push_back(infer_as(node[i], type));
        if (vars.resolve(place->keys.back()->type)->kind == TypeKind::never) return std::nullopt;
        continue;
      }
      core::Step step;
      step.container = type;
      if (type->kind == TypeKind::list) {
        step.kind = core::Step::Kind::list_index;
        step.key = infer_as(node[i], basic(TypeKind::int_), "the index");
        step.part = type->args[0];
      } else if (type->kind == TypeKind::map) {
        step.kind = core::Step::Kind::map_key;
        Expr* key = infer(node[i], type->args[0]);
        if (vars.resolve(type->args[0])->kind == TypeKind::never && widen_place(*this, *place, map_of(key->type, type->args[1]), node.span)) return std::nullopt;
        step.key = coerce(key, type->args[0], node[i].span, "the key");
        step.part = type->args[1];
      } else {
        infer(node[i]);
        error(node.span, "a value of type " + show(type) + " cannot be modified in place",
              type->kind == TypeKind::string   ? "create a new string, for example with `replace(..)`"
              : type->kind == TypeKind::record ? "the fields of a record are fixed; to add keys, use a map: `[\"key\": 1]`, or `[:]` for an empty one"
                                               : "create a new value and assign that instead");
        return std::nullopt;
      }
      if (vars.resolve(step.key->type)->kind == TypeKind::never) return std::nullopt;
      place->steps.push_back(step);
      place->type = step.part;
    }
    return place;
  }
  return std::nullopt;
}

core::Place* Inference::make_place(const PlaceUse& place) {
  core::Place* made = checker.code_arena.make<core::Place>();
  made->is_global = place.root->is_global;
  made->local = place.root->local;
  if (place.root->is_global) made->symbol = checker.arena.copy(std::string_view(place.root->name));
  made->type = place.root->type;
  std::span<core::Step> steps = checker.code_arena.copy(place.steps);
  for (core::Step& step : steps) made_steps_.push_back(&step);
  made->steps = steps;
  made_places_.push_back(made);
  return made;
}

Expr* Inference::set_place(PlaceUse& place, Expr* value, Span span) {
  if (vars.resolve(value->type)->kind == TypeKind::never && !place.keys.empty()) return value;
  if (!place.keys.empty()) return modify_inside_any(place, span, false, [&](std::uint32_t hole) { return set_local(hole, value, span); });
  if (place.steps.empty() && !place.root->is_global) return set_local(place.root->local, value, span);
  Expr* set = make(place.steps.empty() ? Op::set_global : Op::place_set, basic(TypeKind::none), span, {value});
  if (place.steps.empty()) set->text = checker.arena.copy(std::string_view(place.root->name));
  else set->place = make_place(place);
  return set;
}

// What an Any holds is never changed, for others may have it: the Any gets a copy with the new part. `reads`: the body needs the old part.
Expr* Inference::modify_inside_any(PlaceUse place, Span span, bool reads, const std::function<Expr*(std::uint32_t)>& body) {
  const Type* any = place.type;
  const std::uint32_t part = fresh_local(any);
  std::uint32_t keys = 0;
  std::vector<Expr*> steps{copy_to_temp(make_with(Op::make_list, list_of(any), span, std::exchange(place.keys, {})), keys)};
  if (!reads) steps.push_back(body(part));
  const auto change = [&](std::uint32_t whole) {
    const auto path = [&] { return std::vector{read_local(whole, any, span), read_local(keys, list_of(any), span)}; };
    std::vector<Expr*> parts, args = path();
    if (reads) parts = {set_local(part, call_word("_at", path(), span, "any"), span), body(part)};
    args.push_back(read_local(part, any, span));
    parts.push_back(set_local(whole, call_word("_put", args, span, "any"), span));
    return block_of(parts, span);
  };
  steps.push_back(place.steps.empty() && !place.root->is_global ? change(place.root->local) : modify(place, span, change));
  return block_of(steps, span);
}

Expr* Inference::modify(PlaceUse& place, Span span, const std::function<Expr*(std::uint32_t)>& body) {
  if (!place.keys.empty()) return modify_inside_any(place, span, true, body);
  std::uint32_t hole = fresh_local(place.type);
  Expr* change = body(hole);
  Expr* expr = make(Op::place_modify, change->type, span, {change});
  expr->place = make_place(place);
  expr->index = hole;
  return expr;
}

Expr* Inference::assign_place(const Node& target, std::string_view op, const Node& value_node) {
  if (std::optional<NarrowedPlace> narrowed = narrowed_place(*this, target)) return assign_narrowed(*this, *narrowed, target, op, value_node);
  Span span{target.span.begin, value_node.span.end};
  if (op == "=") {
    // The value first, so that it may read the place.
    const std::size_t mark = evaluated_.size();
    const Type* expected = nullptr;
    std::optional<PlaceUse> place = place_of(target, true);
    const bool leaves = !place && leaving_since(mark) != evaluated_.end();   // an index that never comes
    if (place) expected = expected_in(*this, *place);
    Expr* value = infer(value_node, expected);
    if (!place) {
      if (reporter.error_count() == 0 && !leaves && unknown_.empty() && vars.resolve(value->type)->kind != TypeKind::never && !says_constant(target) &&
          !is_rooted_in_variable(*this, target))
        error(target.span, "cannot assign to this expression", "assign to a variable, optionally followed by fields and indices");
      return poison(span);
    }
    std::string what;
    if (target.is(Kind::member)) what = "the field `" + std::string(target.text) + "`";
    else what = "an element";
    const Type* given = vars.resolve(value->type);
    if (given->kind == TypeKind::float_ && vars.resolve(place->type)->kind == TypeKind::int_ && holds_floats_after_all(place->steps.back().container)) return poison(span);
    if (widen_for_any(*this, *place, given, span)) return poison(span);
    if (!converts(value, place->type) && (refuse_int_division(*this, target.span, place->type, *value, value_node.span) || widen_place(*this, *place, given, span)))
      return poison(span);
    if (Expr* wide = instance.widened.contains(place->root->name) ? as_wider(*this, value, place->type) : nullptr) value = wide;
    if (Expr* said = given->kind == TypeKind::none && !converts(value, place->type) ? assigned_change(*this, target.span, value_node, given) : nullptr) return said;
    value = coerce(value, place->type, value_node.span, what);
    if (given->kind == TypeKind::int_ && value->op == Op::box) given = vars.resolve(value->kids[0]->type);      // it may have become a Float
    if (std::optional<Path> path = path_of(target)) {
      forget(path->key);
      if (given->kind != TypeKind::none && !is_subset(basic(TypeKind::none), given)) learn(*path, given);
    }
    return set_place(*place, value, span);
  }
  op.remove_suffix(op.back() == '=' ? 1 : 0);
  std::optional<PlaceUse> place = place_of(target, true);
  Expr* value = infer(value_node);
  if (!place) return poison(span);
  forget_changed(target);
  // The operand is evaluated before the part is taken out.
  std::uint32_t operand = 0;
  const Type* of = vars.resolve(place->type);
  bool literal = is_int_literal(value) || value->op == Op::string || value->op == Op::real;
  Expr* keep = literal ? nullptr : copy_to_temp(value, operand);
  auto read_operand = [&] { return literal ? value : read_local(operand, value->type, value_node.span); };
  if (vars.resolve(value->type)->kind == TypeKind::never) return poison(span);
  Expr* changed = modify(*place, span, [&](std::uint32_t hole) {
    const auto widens = [&](Expr* given) { return !converts(given, of) && widen_place(*this, *place, given->type, span); };
    if (op == "+" && of->kind == TypeKind::list && vars.resolve(value->type)->kind == TypeKind::list) {
      if (widens(value)) return poison(span);
      return native("list.extend", basic(TypeKind::none), span, {read_local(hole, of, span), coerce(list_to_floats(read_operand(), of), of, value_node.span)});
    }
    Node* as_binary = checker.arena.make<Node>(Node{.kind = Kind::binary, .span = span});
    Expr* after = binary(op, read_local(hole, of, target.span), read_operand(), *as_binary, span);
    if ((!converts(after, of) && refuse_int_division(*this, target.span, of, *after, span)) || widens(after)) return poison(span);
    return set_local(hole, coerce(after, of, value_node.span), span);
  });
  if (!keep) return changed;
  return block_of({keep, changed}, span);
}

void Inference::note_change(Var& var, Span span, std::uint32_t root) {
  if (var.origin == Var::Origin::plain || var.is_var_param) return;
  Var::Change change;
  change.span = span;
  change.root = root;
  for (std::uint32_t begin : loops_)
    if (begin > var.declared.begin || var.origin == Var::Origin::capture || var.origin == Var::Origin::parameter) {
      change.loop = begin;
      break;
    }
  var.changes.push_back(change);
}

// A change that nothing can see: of a loop variable, a parameter or a captured name that is not read again.
void Inference::check_changes() {
  // Code that came in the compact form has no places in a text; it was checked where it was written.
  if (!reporter.is_users_text()) return;
  for (Var& var : var_store_) {
    if (var.changes.empty()) continue;
    for (const Var::Change& change : var.changes) {
      bool seen = false;
      for (std::uint32_t read : var.reads) {
        bool of_a_change = std::any_of(var.changes.begin(), var.changes.end(), [&](const Var::Change& each) { return each.root == read; });
        if (of_a_change) continue;
        if (read >= change.span.end || (change.loop != UINT32_MAX && read >= change.loop)) seen = true;
      }
      if (seen && var.origin == Var::Origin::capture && &change == &var.changes.front())
        reporter.warn(change.span, "this changes only a copy of `" + var.name + "`, which neither the enclosing function nor another call sees",
                      "pass it as a parameter `var " + var.name + "`; to change a copy on purpose, assign it to another name first");
      if (seen) continue;
      std::string name = "`" + var.name + "`";
      std::string what = var.origin == Var::Origin::loop        ? "a copy of the current element of the loop"
                         : var.origin == Var::Origin::parameter ? "a copy of the caller's argument"
                         : var.origin == Var::Origin::capture   ? "a copy that the function captured"
                                                                : "a copy of the matched value";
      std::string advice = var.origin == Var::Origin::parameter ? "declare the parameter as `var " + var.name + "`, or return the new value"
                           : var.origin == Var::Origin::loop    ? "modify the list itself: `for i in 0..count(xs): xs[i] = ..`, or build a new one: `[.. for " + var.name + " in xs]`"
                                                                : "return the new value";
      std::vector<syntax::Edit> edits;
      if (var.origin == Var::Origin::parameter && instance.def && !instance.def->is_nested) edits.push_back({{var.declared.begin, var.declared.begin}, "var "});
      error(change.span, "this change is lost: " + name + " is " + what, advice, edits);
      break;
    }
  }
}

}  // namespace m31::types
