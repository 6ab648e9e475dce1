#include "kernel/checker/infer/own_operators.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace m31::types {
namespace {

bool calls_operator(const Expr& code, std::string_view name) {
  return (code.callee && code.callee->node && code.callee->node->text == name) ||
         std::ranges::any_of(code.kids, [&](const Expr* kid) { return calls_operator(*kid, name); });
}

bool is_built_in(Inference& in, const FnDef& def, const std::vector<const Type*>& operands) {
  if (operands.size() == 1) {
    const TypeKind kind = operands[0]->kind;
    return def.name == "-" && (kind == TypeKind::int_ || kind == TypeKind::float_ || kind == TypeKind::duration);
  }
  const syntax::Span span = def.node->span;
  Expr* use = nullptr;
  const Inference::Trial trial = in.try_inferring([&] {
    Expr *const left = in.make(Op::none, operands[0], span), *const right = in.make(Op::none, operands[1], span);
    return use = in.binary(def.name, left, right, {.kind = syntax::Kind::binary, .span = span}, span);
  });
  return !trial.has_errors && trial.type->kind != TypeKind::never && !calls_operator(*use, def.name);
}

}  // namespace

void check_own_operator(Inference& in, const FnDef& def) {
  const bool is_operator = def.name.find_first_of("+-*/%<>=") != std::string_view::npos;
  if (!is_operator || def.context.module->is_library || def.params.empty() || def.params.size() > 2) return;
  TypeArgs type_args;
  std::vector<const Type*> operands = in.param_types(def, type_args);
  std::vector<std::string> shown;
  for (const Type*& type : operands) {
    // Such a parameter also takes types for which the operator is not built in.
    if (!type || is_variable(type) || type->kind == TypeKind::any || type->kind == TypeKind::union_) return;
    in.fill_with_any(type, true);
    type = in.vars.zonk(type);
    shown.push_back(in.show(type));
  }
  if (in.checker.environment.is_stored || !is_built_in(in, def, operands)) return;
  in.error(
      {def.node->span.begin, def.params.back().node->span.end},
      fmt::format("`{}` is built in for {}, so this definition would never be used", def.name,
                  fmt::join(shown, " and ")),
      fmt::format("give the function a name, or define the operator for a declared type: `type Mine = {{value: {}}}`",
                  shown[0]));
}

}  // namespace m31::types
