#include "kernel/code/packed_uses.h"

#include "kernel/code/expr_builder.h"
#include "kernel/types/packable.h"

namespace m31::code {
namespace {

// These also return packed lists.
bool works_on_columns(std::string_view native) {
  constexpr std::string_view others[] = {"drop.list", "flow.takePart", "reverse.list", "rows.orColumns", "take.list"};
  return native.starts_with("kept.") || std::ranges::count(others, native) > 0;
}

bool accepts_packed(const core::Expr& user, const core::Expr& operand) {
  using enum core::Op;
  constexpr core::Op passing[] = {block, if_,          try_,    finally_, select,   return_,  set_local, set_global,
                                  call,  call_closure, closure, for_list, list_get, list_len, list_slice};
  constexpr std::string_view natives[] = {"columns.split", "count.list",       "explain.report", "flow.handOver",
                                          "flow.nextPart", "join.packRecords", "list.isPacked",  "list.isDistant",
                                          "memo.find",     "reflect.outline",  "reflect.page",   "reflect.size",
                                          "rows.none",     "save.columns"};
  if (user.op == select) return std::ranges::count(user.arms, &operand, &core::SelectArm::body) > 0;
  if (user.op != native) return std::ranges::count(passing, user.op) > 0;
  if (user.text == "memo.keep") return &operand != user.kids.back();
  return works_on_columns(user.text) || std::ranges::count(natives, user.text) > 0;
}

}  // namespace

PackedUses::PackedUses(const core::FnInstance& function)
    : locals_(function.locals.size()), read_fields_(locals_.size()) {
  for (std::uint32_t i = 0; i < function.parameter_count + function.capture_count; ++i)
    locals_[i] = types::is_packable(function.locals[i].type);
  collect(*function.body);
  const auto spreads = [this](const core::Expr* assignment) {
    return may_be_packed(*assignment->kids[0]) && (locals_[assignment->index] = true);
  };
  while (std::erase_if(assignments_, spreads) > 0) continue;
  std::erase_if(unpacked_, [this](const core::Expr* operand) { return !may_be_packed(*operand); });
}

void PackedUses::collect(const core::Expr& expr) {
  if (expr.op == core::Op::native && expr.text.starts_with("any.field") && expr.kids.size() == 2 &&
      expr.kids[0]->op == core::Op::local && expr.kids[1]->op == core::Op::string) {
    read_fields_[expr.kids[0]->index] |= field_bit(expr.kids[1]->text);
    return;
  }
  if (expr.op == core::Op::local) read_fields_[expr.index] = all_field_bits;
  if (expr.place && !expr.place->is_global) read_fields_[expr.place->local] = all_field_bits;
  if (expr.op == core::Op::place_modify && expr.place->steps.empty() && types::is_packable(expr.place->type))
    locals_[expr.index] = true;
  std::size_t number = 0;
  for_each_part(expr, [&](const core::Expr& part) {
    collect(part);
    const bool is_var = expr.op == core::Op::call && number < expr.callee->is_var.size() && expr.callee->is_var[number];
    ++number;
    if (!types::is_packable(part.type)) return;
    if (is_var && part.op == core::Op::local) locals_[part.index] = true;
    if (expr.op == core::Op::set_local) assignments_.push_back(&expr);
    if (!accepts_packed(expr, part)) unpacked_.insert(&part);
  });
}

bool PackedUses::may_be_packed(const core::Expr& expr) const {
  using enum core::Op;
  if (!types::is_packable(expr.type)) return false;
  const auto is_packed_kid = [this](const core::Expr* kid) { return may_be_packed(*kid); };
  switch (expr.op) {
    case local:
      return locals_[expr.index];
    case native:
      return works_on_columns(expr.text);
    case block:
      return is_packed_kid(expr.kids.back());
    case if_:
    case try_:
    case finally_:
    case list_slice:
      return std::ranges::any_of(expr.kids, is_packed_kid);
    default:
      return expr.op == global || expr.op == call || expr.op == call_closure || expr.op == select;
  }
}

}  // namespace m31::code
