#include "kernel/checker/infer/none_test.h"

namespace m31::types {

Expr* test_for_none(Inference& in, Expr* value, syntax::Span span) {
  const Type* const boolean = basic(TypeKind::boolean);
  // The library distinguishes None from a missing cell, and calls `_isNone` where they are the same.
  const bool is_in_library = in.context.module && in.context.module->is_library;
  if (is_in_library || in.vars.resolve(value->type)->kind != TypeKind::any)
    return in.prim(Prim::is_none, boolean, span, {value});
  return in.any_word("any.isNone", boolean, span, {value});
}

Expr* compare_any_with_none(Inference& in, bool is_equal, Expr* left, Expr* right, syntax::Span span) {
  const auto is_of = [&](const Expr* side, TypeKind kind) { return in.vars.resolve(side->type)->kind == kind; };
  const bool is_none_first = is_of(left, TypeKind::none);
  Expr* const none = is_none_first ? left : right;
  Expr* const value = is_none_first ? right : left;
  if (!is_of(none, TypeKind::none) || !is_of(value, TypeKind::any)) return nullptr;
  const Type* const boolean = basic(TypeKind::boolean);
  Expr* const same = test_for_none(in, value, span);
  Expr* const test = is_equal ? same : in.prim(Prim::not_, boolean, span, {same});
  if (none->op == Op::none) return test;
  // The other operand may have effects, which keep their order.
  if (is_none_first) return in.block_of({none, test}, span);
  std::uint32_t result = 0;
  Expr* const keep = in.copy_to_temp(test, result);
  return in.block_of({keep, none, in.read_local(result, boolean, span)}, span);
}

}  // namespace m31::types
