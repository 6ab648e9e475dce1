#include "kernel/code/typed/body_facts.h"

#include "kernel/code/expr_builder.h"
#include "kernel/code/flows/flow_shape.h"
#include "kernel/code/purity.h"
#include "kernel/vm/native.h"

namespace m31::code {

using core::Expr;
using core::Op;

const Expr* part_for_mapper(const Expr& expr) {
  if (expr.op != Op::if_ && expr.op != Op::while_) return &expr;
  const Expr* test = expr.kids[0];
  while (test->op == Op::if_) test = test->kids[expr.op == Op::while_ ? 1 : 0];
  if (test->op != Op::native) return &expr;
  if (test->text == "join.isLate" || test->text == "join.readsAhead") return expr.kids[2];
  return test->text == "flow.nextPart" ? nullptr : &expr;
}

bool is_var_argument(const Expr& call, std::size_t number) {
  if (call.kids[number]->op != Op::local) return false;
  if (call.op == Op::call) return number < call.callee->is_var.size() && call.callee->is_var[number];
  const vm::NativeEntry* const entry = call.op == Op::native ? vm::find_native_entry(call.text) : nullptr;
  return entry && number < 32 && (entry->changes >> number & 1) != 0;
}

BodyFacts::BodyFacts(const core::FnInstance& function) : changes_(function.locals.size()) {
  can_be_copied = function.body && function.capture_count == 0;
  for (std::uint32_t i = 0; i < function.parameter_count; ++i)
    changes_[i] = i < function.is_var.size() && function.is_var[i] ? 2 : 1;
  if (function.body) visit(*function.body, false);
  gives_items |= function.gives_items;
}

void BodyFacts::note_changes_by(const Expr& expr) {
  if (expr.op == Op::set_local || expr.op == Op::for_stream || expr.op == Op::for_list || expr.op == Op::for_range ||
      expr.op == Op::for_map || expr.op == Op::try_)
    ++changes_[expr.index];
  if (expr.op == Op::for_map && expr.integer >= 0) ++changes_[static_cast<std::size_t>(expr.integer)];
  if (expr.op == Op::place_modify) changes_[expr.index] += 2;
  if (expr.place && !expr.place->is_global) changes_[expr.place->local] += 2;
  for (std::size_t i = 0; i < expr.kids.size(); ++i)
    if (is_var_argument(expr, i)) changes_[expr.kids[i]->index] += 2;
}

// In a copy, `return` becomes the `break` of a loop around the body.
void BodyFacts::visit(const Expr& expr, bool is_in_loop) {
  if (const Expr* const own = part_for_mapper(expr); own != &expr) return own ? visit(*own, is_in_loop) : void();
  ++nodes;
  note_changes_by(expr);
  gives_items |= gives_item(expr);
  returns_early |= expr.op == Op::return_;
  if ((expr.op == Op::return_ && is_in_loop) || expr.op == Op::select || expr.op == Op::for_receiver ||
      expr.op == Op::set_global || is_parts_loop(expr) || expr.packed_form)
    can_be_copied = false;
  const bool is_loop = expr.op >= Op::while_ && expr.op <= Op::for_receiver;
  for_each_part(expr, [&](const Expr& part) { visit(part, is_in_loop || is_loop); });
}

}  // namespace m31::code
