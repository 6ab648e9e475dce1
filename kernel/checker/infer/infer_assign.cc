// Assignments to names.
#include <algorithm>

#include "kernel/checker/calls/code_arguments.h"
#include "kernel/checker/infer/destructure.h"
#include "kernel/checker/infer/earlier_variables.h"
#include "kernel/checker/advice/foreign_calls.h"
#include "kernel/checker/infer/inference.h"
#include "kernel/checker/advice/int_division.h"
#include "kernel/checker/infer/iterables.h"
#include "kernel/checker/flows/packed_calls.h"
#include "kernel/checker/infer/part_conversions.h"
#include "kernel/checker/advice/pattern_advice.h"
#include "kernel/checker/infer/widening.h"
#include "kernel/syntax/targets.h"

namespace m31::types {

using syntax::Kind;
using syntax::Node;
using syntax::Span;

namespace {

// Constants only: what an addSpace can be read from when the program is checked.
bool is_constant(const Node& node) {
  switch (node.kind) {
    case Kind::record:
    case Kind::record_field:
    case Kind::tuple:
    case Kind::list:
      return std::all_of(node.kids.begin(), node.kids.end(), [](const Node* kid) { return is_constant(*kid); });
    case Kind::int_lit:
    case Kind::float_lit:
    case Kind::string_lit:
    case Kind::bool_lit:
    case Kind::none_lit:
    case Kind::name:
    case Kind::index:
    case Kind::optional:
    case Kind::member:
      return true;
    default:
      return false;
  }
}

void collect_assigned(const Node& node, std::string_view name, std::vector<const Node*>& values) {
  if (node.is(Kind::assign) || node.is(Kind::typed_assign) || node.is(Kind::multi_assign))
    syntax::each_assigned_place(node, [&](const Node& target) {
      if (target.is(Kind::name) && target.text == name) values.push_back(node.is(Kind::assign) && node.text != "=" ? &node : node.kids.back());
    });
  if ((node.is(Kind::param) || node.is(Kind::pat_bind)) && node.text == name) values.push_back(&node);
  for (const Node* kid : node.kids) collect_assigned(*kid, name, values);
}

}  // namespace

std::vector<const Node*> Inference::values_assigned(std::string_view name) {
  const auto global = checker.globals.find(name);
  const Node* where = lookup(name) || global == checker.globals.end() ? context.root : global->second.cell;
  std::vector<const Node*> values;
  if (where != context.root) checker.library.lookups.assignments.emplace(name);
  if (where) collect_assigned(*where, name, values);
  return values;
}

Expr* Inference::assign_name(std::string_view name, Span span, Expr* value, const Node* value_node,
                             const Type* declared) {
  if (name == "_") return block_of({value, none_const(span)}, span);
  // The variable is still created, so that its uses are not reported as misuses of the capability.
  if (is_capability(name) && is_cell_ && !lookup(name) &&
      (name == "print" || name == "stdin" || name == "fs" || name == "sys" || name == "http"))
    error(span, "`" + std::string(name) + "` is a capability and cannot be assigned to", "use a different name");
  value = with_encoded_url(*this, name, value, declared);
  const Type* type = vars.resolve(declared ? declared : value->type);
  Var* var = lookup(name);
  bool is_new = !var;
  auto hint = instance.name_hints.find(std::string(name));
  if (!var) {
    if (hint != instance.name_hints.end() && !declared) type = hint->second;
    const Type* kept = declared ? nullptr : declared_type_for(*this, name, value, !loops_.empty());
    const auto earlier = is_top_level() ? checker.globals.find(name) : checker.globals.end();
    if (earlier != checker.globals.end() && type->kind == TypeKind::never && !is_poison(value)) return value;
    // A loop goes on with the result, so this is the mistake that it would be in a script.
    if (earlier != checker.globals.end() && !loops_.empty() && !declared && value_node &&
        refuse_int_division(*this, span, earlier->second.type, *value, value_node->span))
      return poison(span);
    var = is_top_level() ? declare_global(name, kept ? kept : type, span) : declare(name, type, span, Var::Origin::plain);
    var->is_annotated = declared || kept;
    is_new = !kept;
    var->is_created_here = true;
  } else if (declared && !var->is_global) {
    if (vars.resolve(var->type)->kind != TypeKind::never && !vars.unify(var->type, declared))
      return error(span, "`" + std::string(name) + "` already has the type " + show(var->type), "use a different name");
  } else if (declared) {
    // A top-level name takes another type only in another cell.
    if (vars.resolve(var->type)->kind != TypeKind::never && !vars.unify(var->type, declared))
      return error(span, "`" + std::string(name) + "` already has the type " + show(var->type), "use a different name");
  }
  note_write(*var, value_node ? Span{span.begin, value_node->span.end} : span);
  const Type* of_var = vars.resolve(var->type);
  const Type* of_value = vars.resolve(value->type);
  if (of_var->kind == TypeKind::never && of_value->kind != TypeKind::never) {
    var->type = of_var = of_value;
    if (!var->is_global) core_fn.locals[var->local].type = of_var;
  }
  if (of_value->kind == TypeKind::never) {
    set_assigned(*var);
    // It began as None, and the value that would have given it its type is wrong.
    if (of_var->kind == TypeKind::none && value_node &&
        (reporter.is_wrong_within(value_node->span) || (is_poison(value) && reporter.error_count() > 0)))
      var->type = of_value;
    if (var->is_global && checker.globals.try_emplace(std::string(name), var->type).second) checker.note_defined(name);
    return value->op == Op::none ? poison(span) : value;
  }
  const Span whole = value_node ? Span{span.begin, value_node->span.end} : span;
  const bool began_as_none = !var->is_annotated && !var->is_var_param && of_var->kind == TypeKind::none;
  const bool outgrows_none = began_as_none && of_value->kind == TypeKind::any;
  if (!outgrows_none && widen_for_any(*this, {.root = var, .type = of_var}, of_value, whole)) {
    set_assigned(*var);
    return poison(span);
  }
  if (Expr* converted = outgrows_none ? nullptr : try_coerce(value, of_var)) {
    value = converted;
  } else if (began_as_none) {
    // The rest of this round already sees the new type, so that nothing else is inferred from None.
    var->type = instance.name_hints[std::string(name)] = optional_of(vars.zonk(of_value));
    learned = true;
    set_assigned(*var);
    return poison(span);
  } else if (context.module->is_library && !var->is_annotated && of_var->kind == TypeKind::int_ &&
             of_value->kind == TypeKind::float_) {
    // What a word adds up in begins as its caller says: [0.5] | fold(0, (+)).
    instance.name_hints[std::string(name)] = of_value;
    learned = true;
    set_assigned(*var);
    return poison(span);
  } else if (Expr* wide = instance.widened.contains(name) ? as_wider(*this, value, of_var) : nullptr) {
    value = wide;
  } else if (value_node && refuse_int_division(*this, span, of_var, *value, value_node->span)) {
    return poison(span);
  } else if (widen_place(*this, {.root = var, .type = of_var}, of_value, whole)) {
    set_assigned(*var);
    return poison(span);
  } else if (Expr* said = value_node ? assigned_change(*this, span, *value_node, of_value) : nullptr) {
    return said;
  } else if (!var->is_annotated && of_value->kind == TypeKind::none && var->origin == Var::Origin::plain) {
    return error(value_node ? value_node->span : span,
                 "`" + std::string(name) + "` has type " + show(of_var) + ", so it cannot be set to None",
                 "declare the type at its first assignment: `" + std::string(name) + ": " +
                     show(optional_of(vars.zonk(of_var))) + " = ..`",
                 {{{var->declared.end, var->declared.end}, ": " + show(optional_of(vars.zonk(of_var)))}});
  } else {
    std::string what = "`" + std::string(name) + "`";
    std::size_t errors = reporter.error_count();
    value = coerce(value, of_var, value_node ? value_node->span : span, what);
    if (reporter.error_count() > errors && !var->is_annotated && var->origin == Var::Origin::plain) {
      syntax::Diagnostic& made = instance.diagnostics.back();
      if (made.advice.empty())
        made.advice = "its type is " + show(of_var) + "; use a different name, or declare `" + std::string(name) +
                      ": " + show(of_var) + " | " + show(of_value) + " = ..` at its first assignment";
      made.notes.push_back({context.source, var->declared, "its type was inferred here as " + show(of_var)});
    }
    if (is_poison(value)) return poison(span);
  }
  set_assigned(*var);
  forget(key_of(*var));
  if (of_value->kind == TypeKind::int_ && value->op == Op::box)
    of_value = vars.resolve(value->kids[0]->type);  // it may have become a Float
  if (!is_new && !declared && of_value->kind != TypeKind::none && of_var->kind == TypeKind::union_ &&
      !is_subset(basic(TypeKind::none), of_value))
    learn({key_of(*var), of_var}, of_value);
  if (!var->is_global) return set_local(var->local, value, span);
  Global& global = checker.globals[std::string(name)];
  global.is_annotated = declared || var->is_annotated;
  global.type = var->type;
  global.constant = value_node && is_constant(*value_node) ? value_node : nullptr;
  global.source = context.source;
  global.cell = context.root;
  checker.note_defined(name);
  Expr* set = make(Op::set_global, basic(TypeKind::none), span, {value});
  set->text = checker.arena.copy(name);
  return with_mark(*this, *var, set);
}

// A native word that changes the list in a variable. Its operands are evaluated first: they may read the list.
Expr* Inference::change_list(Var& var, std::string_view word, std::vector<Expr*> operands, Span span) {
  std::vector<Expr*> steps;
  for (Expr*& each : operands) {
    if (vars.resolve(each->type)->kind == TypeKind::never) return each;
    std::uint32_t local = 0;
    steps.push_back(copy_to_temp(each, local));
    each = read_local(local, each->type, each->span);
  }
  const auto change = [&](std::uint32_t list) {
    operands.insert(operands.begin(), read_local(list, var.type, span));
    Expr* call = make_with(Op::native, basic(TypeKind::none), span, operands);
    call->text = word;
    return call;
  };
  if (var.is_global) {
    checker.globals[var.name].constant = nullptr;
    checker.note_defined(var.name);
  }
  PlaceUse place{.root = &var, .type = var.type};
  steps.push_back(var.is_global ? modify(place, span, change) : change(var.local));
  return block_of(steps, span);
}

// `xs = xs.drop(n)`, `xs = xs[n..]` and `xs = xs + ys` without a copy, so that a queue that is written so is linear.
// Null: it is none of them.
Expr* Inference::in_place(Var& var, const Node& assignment, const Expr* value) {
  if (vars.resolve(var.type)->kind != TypeKind::list || vars.zonk(value->type) != vars.zonk(var.type)) return nullptr;
  const auto is_it = [&](const Expr* read) {
    return var.is_global ? read->op == Op::global && read->text == var.name
                         : read->op == Op::local && read->index == var.local;
  };
  const auto operand = [](const Expr* of) { return const_cast<Expr*>(of->kids[1]); };
  const Node& written = assignment[1];
  if (value->op == Op::native && value->text == "drop.list" && is_it(value->kids[0]))
    return change_list(var, "list.skip", {operand(value), bool_const(true, written.span)}, written.span);
  if (value->op != Op::block || value->kids.size() < 2 || value->kids[0]->op != Op::set_local ||
      !is_it(value->kids[0]->kids[0]))
    return nullptr;
  const Expr* step = value->kids[1];
  if (written.is(Kind::slice) && !written[2] && step->op == Op::list_slice)
    return change_list(var, "list.skip", {operand(step), bool_const(false, written.span)}, written.span);
  if ((written.is(Kind::binary) || written.is(Kind::list)) && step->op == Op::native &&
      (step->text == "list.extend" || step->text == "kept.extend"))
    return change_list(var, "list.extend", {operand(step)}, written.span);
  return nullptr;
}

Expr* Inference::infer_assign(const Node& node) {
  const Node& target = node[0];
  std::string_view op = node.text.empty() ? std::string_view("=") : node.text;
  if (syntax::takes_apart(target)) return assign_target(*this, target, infer(node[1]));
  if (!target.is(Kind::name)) return assign_place(target, op, node[1]);
  if (op == "=") {
    Var* var = lookup(target.text);
    const Type* expected = var ? vars.resolve(expected_in(*this, {.root = var, .type = var->type})) : nullptr;
    auto hint = instance.name_hints.find(std::string(target.text));
    if (!var && hint != instance.name_hints.end()) expected = hint->second;
    if (expected && (expected->kind == TypeKind::never || expected->kind == TypeKind::none || is_variable(expected)))
      expected = nullptr;
    const std::size_t writes = writes_.size();
    Expr* value = infer(node[1], expected);
    const bool only_reads = writes == writes_.size();
    if (var && var->origin != Var::Origin::plain) note_change(*var, node.span, target.span.begin);
    Expr* assigned = assign_name(target.text, target.span, value, &node[1], nullptr);
    if (var = lookup(target.text); var && only_reads && !is_poison(assigned))
      if (Expr* changed = in_place(*var, node, value)) return changed;
    return assigned;
  }
  // x += e
  op.remove_suffix(1);
  Var* var = variable_to_change(*this, target.text, target.span);
  if (!var) {
    infer(node[1]);
    if (checker.globals.count(target.text))
      return error(
          target.span,
          "`" + std::string(target.text) + "` is a top-level variable, which a function can read but not assign to",
          "return the new value, and assign it at top level");
    return says_constant(target) ? poison(target.span)
                                 : unknown_name(target.text, target.span, "the name", names_in_scope());
  }
  note_change(*var, node.span, target.span.begin);
  Expr* before = read_known(*var, target.span);
  const std::size_t writes = writes_.size();
  Expr* value = infer(node[1], nullptr);
  const Type* type = vars.resolve(before->type);
  if (op == "+" && type->kind == TypeKind::list && vars.resolve(value->type)->kind == TypeKind::list) {
    if (!converts(value, type) && widen_place(*this, {.root = var, .type = var->type}, value->type, node.span))
      return poison(node.span);
    const bool is_plain_global = before->op == Op::global && writes == writes_.size() && converts(value, type);
    note_write(*var, node.span);
    if (is_plain_global) return change_list(*var, "list.extend", {coerce(value, type, node[1].span)}, node.span);
    if (before->op == Op::local)
      return native("list.extend", basic(TypeKind::none), node.span,
                    {before, coerce(list_to_floats(value, type), type, node[1].span)});
  }
  Expr* after = binary(op, before, value, node, node.span);
  if (vars.resolve(after->type)->kind == TypeKind::never) return after;
  const bool is_said = var->is_annotated || var->origin != Var::Origin::plain;
  if (is_said && vars.resolve(var->type)->kind == TypeKind::int_ &&
      vars.resolve(after->type)->kind == TypeKind::float_) {
    // What stays an Int cannot take a Float: the operand is what can be changed, or the operator.
    const std::string what = "`" + var->name + "`";
    if (vars.resolve(value->type)->kind == TypeKind::float_) return coerce(value, var->type, node[1].span, what);
    const std::string right = reporter.source_text(target.span) + " //= " + reporter.source_text(node[1].span);
    return error(node.span, what + ": expected Int, found Float",
                 "use `//` for integer division: write `" + right + "`", {{node.span, right}});
  }
  return assign_name(target.text, target.span, after, &node, nullptr);
}

Expr* Inference::infer_typed_assign(const Node& node) {
  const Type* declared = resolve_type(node[1], context, context.type_args);
  Expr* value = infer(node[2], declared);
  if (declared->kind == TypeKind::never)
    return assign_name(node[0].text, node[0].span, poison(node.span), nullptr, nullptr);
  if (vars.resolve(value->type)->kind != TypeKind::never) {
    std::size_t errors = reporter.error_count();
    value = as_declared(value, declared, node[2].span);
    if (reporter.error_count() > errors) value = poison(node.span);
  }
  return assign_name(node[0].text, node[0].span, value, &node[2], declared);
}

// `x: T = e` makes what holds an Any typed, with a check when it runs, also a list of them.
Expr* Inference::as_declared(Expr* value, const Type* declared, Span span) {
  const Type* from = vars.zonk(value->type);
  const bool inside = from->kind != TypeKind::any && !is_template(from) && !vars.is_open(from) && from != declared &&
                      holds_any(from) && may_be(from, declared);
  if (!inside || converts(value, declared)) return coerce(value, declared, span);
  if (holds_template(from) && fits_by_parts(*this, from, declared, false))
    return convert_by_parts(*this, value, declared, span);
  if (Expr* table = table_as_anys(*this, value, declared, span)) return table;
  return make(Op::cast, declared, span, {coerce(value, basic(TypeKind::any), span)});
}

Expr* Inference::infer_multi_assign(const Node& node) {
  const Node& value_node = *node.kids.back();
  std::size_t count = node.size() - 1;
  // a, b = b, a: both values first.
  Expr* value = as_list_to_unpack(*this, infer(value_node), count);
  const Type* type = known(value->type, value_node.span);
  std::vector<Expr*> parts;
  if (type->kind == TypeKind::any || type->kind == TypeKind::list) {
    value = unpack(value, count, value_node.span);
    type = vars.resolve(value->type);
  }
  if (type->kind != TypeKind::never && type->kind != TypeKind::tuple) {
    error(value_node.span, "expected a tuple of " + std::to_string(count) + ", found " + show(type),
          advice_for_targets(*this, node, type));
    type = basic(TypeKind::never);
  } else if (type->kind == TypeKind::tuple && type->args.size() != count) {
    error(node.span,
          std::to_string(count) + " names cannot unpack a tuple of " + std::to_string(type->args.size()) + ": " +
              show(type),
          "write one name for each element, and `_` for those that you do not need");
    type = basic(TypeKind::never);
  }
  std::uint32_t local = 0;
  parts.push_back(type->kind != TypeKind::never ? copy_to_temp(value, local) : value);
  for (std::size_t i = 0; i < count; ++i) {
    const Node& target = node[i];
    Expr* part = nullptr;
    const bool is_new = target.is(Kind::name) && !lookup(target.text);
    const std::optional<Path> held =
        !is_new && type->kind != TypeKind::never && value->op == Op::make_tuple ? path_of(target) : std::nullopt;
    if (type->kind == TypeKind::never ||
        (held && refuse_int_division(*this, target.span, held->type, *value->kids[i], value_node.span))) {
      part = poison(target.span);
    } else {
      part = read_field(read_local(local, type, target.span), i, type->args[i]);
    }
    parts.push_back(assign_target(*this, target, part));
  }
  parts.push_back(none_const(node.span));
  return block_of(parts, node.span);
}

}  // namespace m31::types
