#include "kernel/checker/infer/earlier_variables.h"

#include <algorithm>
#include <set>
#include <unordered_set>

#include "kernel/checker/cell_marks.h"
#include "kernel/checker/infer/widening.h"
#include "kernel/code/expr_builder.h"

namespace m31::types {
namespace {

using syntax::Kind;
using syntax::Node;
using syntax::Span;

Expr* set_top_level(Inference& in, const std::string& symbol, Expr* value) {
  Expr* const set = in.make(Op::set_global, basic(TypeKind::none), value->span, {value});
  set->text = in.checker.arena.copy(std::string_view(symbol));
  return set;
}

struct NamesInCell {
  std::set<std::string_view> mentioned, assigned;

  void add(const Node& node) {
    if (node.is(Kind::name)) mentioned.insert(node.text);
    if ((node.is(Kind::assign) && node.text == "=") || node.is(Kind::typed_assign)) assigned.insert(node[0].text);
    if (node.is(Kind::multi_assign))
      for (const Node* target : node.kids) assigned.insert(target->text);
    for (const Node* kid : node.kids) add(*kid);
  }
};

bool is_always_empty(const Type* type) {
  return (type->kind == TypeKind::list || type->kind == TypeKind::map || is_set(type)) &&
         type->args.back()->kind == TypeKind::never;
}

// Follows which of its two types a variable may have at each point of a cell.
class TypeTrace {
 public:
  using Types = unsigned;
  static constexpr Types old_type = 1, new_type = 2;

  TypeTrace(Inference& in, const Var& var) : in_(in), var_(var) {}

  bool is_misread() const { return is_misread_; }

  Types after(const Expr& code, Types held) {
    held = after_parts(code, held);
    return in_.vars.resolve(code.type)->kind == TypeKind::never ? 0 : held;
  }

 private:
  Types after_parts(const Expr& code, Types held) {
    switch (code.op) {
      case Op::if_:
        held = after(*code.kids[0], held);
        return after(*code.kids[1], held) | after(*code.kids[2], held);
      case Op::try_:
        return after(*code.kids[0], held) | after(*code.kids[1], within(*code.kids[0], held));
      case Op::finally_:
        after(*code.kids[1], within(*code.kids[0], held));
        return after(*code.kids[1], after(*code.kids[0], held));
      case Op::select:
        held = within(code, held);
        code::for_each_part(code, [&](const Expr& part) { after(part, held); });
        return held;
      case Op::while_:
      case Op::for_range:
      case Op::for_list:
      case Op::for_map:
      case Op::for_stream:
      case Op::for_receiver:
        held = within(*code.kids[1], after(*code.kids[0], code.op == Op::while_ ? within(code, held) : held));
        after(*code.kids[1], held);
        return held;
      default:
        code::for_each_part(code, [&](const Expr& part) { held = after(part, held); });
        note_reads(code, held);
        return is_write(code) && held != 0 ? new_type : held;
    }
  }

  bool is_write(const Expr& code) const { return code.op == Op::set_global && code.text == var_.name; }

  // Returns the types that it may have if the code stops anywhere.
  Types within(const Expr& code, Types held) const {
    if (held != 0 && is_write(code)) return held | new_type;
    code::for_each_part(code, [&](const Expr& part) { held = within(part, held); });
    return held;
  }

  void note_read(const Type* type, Types held) {
    is_misread_ |= (held & (in_.vars.zonk(type) == var_.earlier_type ? new_type : old_type)) != 0;
  }

  void note_reads(const Expr& code, Types held) {
    if (code.op == Op::global && code.text == var_.name) note_read(code.type, held);
    if (code.place && code.place->is_global && code.place->symbol == var_.name) note_read(code.place->type, held);
    if (!code.callee) return;
    std::vector<const Instance*> reached{&in_.checker.instance_of(code.callee)};
    for (std::unordered_set<const Instance*> seen; !reached.empty();) {
      const Instance& next = *reached.back();
      reached.pop_back();
      if (const auto read = next.globals.find(var_.name); read != next.globals.end()) note_read(read->second, held);
      for (const Instance* used : next.uses)
        if (seen.insert(used).second) reached.push_back(used);
    }
  }

  Inference& in_;
  const Var& var_;
  bool is_misread_ = false;
};

void widen_if_ambiguous(Inference& in, const Var& var, const Expr& cell) {
  const Type *const before = var.earlier_type, *const now = in.vars.settled(var.type);
  if (now == before || now->kind == TypeKind::never || !var.is_created_here) return;
  TypeTrace trace(in, var);
  const bool may_end_with_either =
      trace.after(cell, TypeTrace::old_type) == (TypeTrace::old_type | TypeTrace::new_type);
  const Type* both = wider_type(before, now);
  // What may be None stays optional, so that its type does not depend on the data.
  const bool stays_optional = may_end_with_either && both && is_subset(basic(TypeKind::none), before);
  if (!trace.is_misread() && !var.is_read_unassigned && !stays_optional) return;
  if (!both) both = wider_type(now, before);
  // A value of the type Any, or with such parts, is not cast to the other type.
  if (!both || !is_wider(in, before, both) || !is_wider(in, now, both)) both = basic(TypeKind::any);
  in.widenings.try_emplace(var.name, both, var.declared, true);
}

}  // namespace

std::vector<Expr*> prepare_earlier_variables(Inference& in, const Node& cell) {
  std::vector<Expr*> statements;
  if (in.checker.globals.empty()) return statements;
  NamesInCell names;
  names.add(cell);
  for (auto& [name, global] : in.checker.globals) {
    if (global.narrowed) in.learn({"$" + name, global.type}, global.narrowed);
    const auto wider = in.instance.widened.find(name);
    const bool is_empty = is_always_empty(global.type);
    Expr* value = nullptr;
    if (wider != in.instance.widened.end() && wider->second.is_of_earlier_cell)
      value = as_wider(in, in.read_global(name, global, cell.span), wider->second.type);
    else if (is_empty && names.mentioned.contains(name) && !names.assigned.contains(name))
      value = in.empty_of(in.type_of_earlier_empty(name, global.type), cell.span);
    if (!value) continue;
    Var& var = *in.declare_global(name, value->type, {});
    in.set_assigned(var);
    in.forget(Inference::key_of(var));
    global.type = var.type;
    global.is_annotated = false;
    if (!is_empty) in.checker.note_defined(name);
    statements.push_back(set_top_level(in, name, value));
    statements.push_back(set_top_level(in, mark_of_widened(name), in.read_global(name, global, cell.span)));
  }
  return statements;
}

Var* variable_to_change(Inference& in, std::string_view name, Span span) {
  if (Var* const var = in.lookup(name)) return var;
  const auto earlier = in.checker.globals.find(name);
  if (!in.is_top_level() || earlier == in.checker.globals.end()) return nullptr;
  Var* const var = in.declare_global(name, earlier->second.type, span);
  var->is_annotated = earlier->second.is_annotated;
  return var;
}

const Type* declared_type_for(Inference& in, std::string_view name, Expr* value, bool is_in_loop) {
  const auto earlier = in.checker.globals.find(name);
  if (!in.is_top_level() || earlier == in.checker.globals.end() || !earlier->second.is_annotated) return nullptr;
  const Type* const declared = earlier->second.type;
  if (is_in_loop) return declared;  // The next iteration would read the variable with another type.
  const std::size_t mark = in.vars.mark();
  if (!in.try_inferring([&] { return in.coerce(value, declared, value->span); }).has_errors) return declared;
  in.vars.rollback(mark);
  return nullptr;
}

Expr* with_mark(Inference& in, const Var& var, Expr* assignment) {
  const Span span = assignment->span;
  if (in.checker.environment.at_prompt && in.vars.resolve(var.type)->kind == TypeKind::stream) {
    Expr* const keep = in.host("variable.keepStream", basic(TypeKind::none), span, {in.string_const(var.name, span)});
    assignment = in.block_of({assignment, keep}, span);
  }
  // An agent is not sent the function that a cell replaces, so the mark must not depend on that without need.
  const bool looks_like_earlier = var.earlier_type && in.holds_template(var.earlier_type) &&
                                  in.vars.runtime(var.earlier_type) == in.vars.runtime(var.type);
  if (in.checker.environment.is_last || !(in.holds_template(var.type) || looks_like_earlier)) return assignment;
  in.checker.marked.insert(var.name);
  return in.block_of({assignment, set_top_level(in, mark_of_assigned(var.name), in.bool_const(true, span))}, span);
}

void settle_earlier_variable(Inference& in, const Var& var, const Expr& cell) {
  Global& global = in.checker.globals[var.name];
  // Reading an empty collection says nothing about what a later cell may put into it.
  if (std::ranges::count(in.checker.defined, var.name) == 0) {
    global.type = var.earlier_type;
    return;
  }
  const Type* const known = in.fact_of(Inference::key_of(var), var.type);
  global.narrowed = var.is_annotated && known != var.type ? in.vars.settled(known) : nullptr;
  widen_if_ambiguous(in, var, cell);
}

}  // namespace m31::types
