#include "kernel/code/flows/packed_forms.h"

#include <map>

#include "kernel/code/expr_builder.h"
#include "kernel/code/flows/flow_shape.h"

namespace m31::code {
namespace {

using core::Expr;
using core::FnInstance;
using core::Op;

// Notes for each local whether the expression assigns it. The checker allows no other ways to bind one.
void find_locals_of_form(const Expr& expr, std::map<std::uint32_t, bool>& locals) {
  if (expr.op == Op::local || expr.op == Op::set_local) locals[expr.index] |= expr.op == Op::set_local;
  for (const Expr* kid : expr.kids) find_locals_of_form(*kid, locals);
  if (!expr.packed_form) return;
  const Expr& list = *expr.packed_form->kids[0];
  if (list.op == Op::local) locals[list.index] |= !locals.contains(list.index);
  find_locals_of_form(*expr.packed_form, locals);
}

const Expr* renumbered(const ExprBuilder& build, const Expr& expr, const std::map<std::uint32_t, std::uint32_t>& to) {
  Expr* const copy = build.with_kids(expr, [&](const Expr& kid) { return renumbered(build, kid, to); });
  if (expr.op == Op::local || expr.op == Op::set_local) copy->index = to.at(expr.index);
  if (expr.packed_form) copy->packed_form = renumbered(build, *expr.packed_form, to);
  return copy;
}

// Returns a copy of the call in which `list` is the first argument at this depth, and sets it to the old one.
Expr* with_exchanged_list(const ExprBuilder& build, const Expr& call, std::uint32_t depth, const Expr*& list) {
  return build.with_kids(call, [&](const Expr& kid) -> const Expr* {
    if (&kid != call.kids[0]) return &kid;
    return depth == 1 ? std::exchange(list, &kid) : with_exchanged_list(build, kid, depth - 1, list);
  });
}

bool has_list_at(const Expr& call, std::uint32_t depth, const types::Type* type) {
  if (depth == 0) return call.type == type;
  return (call.op == Op::call || call.op == Op::native) && has_list_at(*call.kids[0], depth - 1, type);
}

}  // namespace

const Expr* PackedForms::expanded(const Expr& expr, FnInstance& function, Arena& arena) {
  if (expr.kids.empty()) return &expr;
  const Expr* const written = ExprBuilder(arena, function, expr).with_changed_parts(expr, [&](const Expr& part) {
    return expanded(part, function, arena);
  });
  // An inner call may have become a remembered result (kernel/code/invariants.h).
  const Expr* const form = expr.packed_form;
  return form && has_list_at(*written, form->index, form->kids[0]->type) ? with_both_forms(*written, function, arena)
                                                                         : written;
}

const Expr* PackedForms::with_both_forms(const Expr& written, FnInstance& function, Arena& arena) {
  const ExprBuilder build(arena, function, written);
  const types::Type* const none = ExprBuilder::none_type();
  const Expr &variable = *written.packed_form->kids[0], *list = build.copy_of(variable);
  Expr* const plain = with_exchanged_list(build, written, written.packed_form->index, list);
  plain->packed_form = nullptr;
  const std::uint32_t result = build.add_local(written.type),
                      error = build.add_local(types::basic(types::TypeKind::any));
  const auto ending_with = [&](const Expr* value) {
    return build.make(Op::block, none,
                      {build.set(result, value), build.make(Op::break_, types::basic(types::TypeKind::never))});
  };
  const Expr* const attempt = build.make(
      Op::try_, none, {ending_with(call_of_form(*written.packed_form->kids[1], function, arena)), build.none()}, error);
  const Expr* const is_packed =
      build.native("list.isPacked", types::basic(types::TypeKind::boolean), {build.copy_of(variable)});
  const Expr* const either = build.block({build.if_else(is_packed, attempt, build.none()), ending_with(plain)});
  const bool is_set = variable.op == Op::global || (list->op == Op::local && list->index == variable.index);
  return build.block({is_set ? build.none() : build.set(variable.index, list),
                      build.make(Op::while_, none, {build.boolean(true), either}), build.read(result)});
}

const Expr* PackedForms::call_of_form(const Expr& form, FnInstance& caller, Arena& arena) {
  const ExprBuilder outside(arena, caller, form);
  std::map<std::uint32_t, bool> locals;
  find_locals_of_form(form, locals);
  std::map<std::uint32_t, std::uint32_t> numbers;
  std::vector<const types::Type*> parameters;
  ExprBuilder::Kids arguments;
  for (const auto& [local, is_assigned] : locals) {
    if (is_assigned) continue;
    numbers[local] = static_cast<std::uint32_t>(parameters.size());
    parameters.push_back(arguments.emplace_back(outside.read(local))->type);
  }
  // Each form has added locals to its caller, so their number tells the forms apart.
  FnInstance& function = functions_.emplace_back(
      stage_function(std::string(packed_form_name), caller.identity + "-packed-" + std::to_string(caller.locals.size()),
                     parameters, form.type));
  function.gives_items = false;
  function.globals = caller.globals;
  const ExprBuilder build(arena_, function, form);
  for (const auto& [local, is_assigned] : locals)
    if (is_assigned) numbers[local] = build.add_local(caller.locals[local].type);
  const std::uint32_t hold = build.add_local(types::unary_of(types::TypeKind::stream, form.type));
  const Expr* const end = build.native("ahead.endQuietly", ExprBuilder::none_type(), {build.read(hold)});
  function.body = build.block({build.set(hold, build.native("ahead.begin", build.read(hold)->type, {})),
                               build.make(Op::finally_, form.type, {renumbered(build, form, numbers), end})});
  return outside.call(function, arguments);
}

}  // namespace m31::code
