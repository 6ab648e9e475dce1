#include "kernel/checker/infer/none_test.h"

#include "kernel/types/any_operator.h"

namespace m31::types {
namespace {

bool is_empty_string(const Expr* expr) { return expr->op == Op::string && expr->text.empty(); }

// Returns whether the code around a value also tests it for None, and so tells the two apart.
bool is_also_tested_for_none(Inference& in, const Expr& value) {
  constexpr std::uint32_t reach = 120;
  const std::string name = in.reporter.source_text(value.span);
  const std::string_view around =
      std::string_view(in.context.source->text())
          .substr(value.span.begin - std::min(value.span.begin, reach), std::size_t{2} * reach);
  return around.contains(name + " != None") || around.contains(name + " == None") ||
         around.contains("isMissing(" + name + ")");
}

bool is_in_library(const Inference& in) { return in.context.module && in.context.module->is_library; }

}  // namespace

Expr* test_for_none(Inference& in, Expr* value, syntax::Span span) {
  const Type* const boolean = basic(TypeKind::boolean);
  // The library distinguishes None from a missing cell, and calls `_isNone` where they are the same.
  if (is_in_library(in) || in.vars.resolve(value->type)->kind != TypeKind::any)
    return in.prim(Prim::is_none, boolean, span, {value});
  return in.any_word("any.isNone", boolean, span, {value});
}

Expr* if_present(Inference& in, Expr* value) {
  if (is_in_library(in)) return value;
  if (value->op == Op::make_tuple && !is_template(value->type)) {
    std::vector<Expr*> parts;
    for (const Expr* part : value->kids) parts.push_back(if_present(in, const_cast<Expr*>(part)));
    return in.make_with(Op::make_tuple, value->type, value->span, parts);
  }
  if (value->op != Op::native || (!value->text.starts_with("any.field") && value->text != "any.index")) return value;
  const Expr* const key = value->kids[1]->op == Op::box ? value->kids[1]->kids[0] : value->kids[1];
  if (key->type->kind != TypeKind::string) return value;
  return in.any_word("any.fieldUnlessNone", value->type, value->span,
                     {if_present(in, const_cast<Expr*>(value->kids[0])), const_cast<Expr*>(key)});
}

Expr* compare_any_with_none(Inference& in, bool is_equal, Expr* left, Expr* right, syntax::Span span) {
  const auto is_of = [&](const Expr* side, TypeKind kind) { return in.vars.resolve(side->type)->kind == kind; };
  const bool is_none_first = is_of(left, TypeKind::none);
  Expr* const none = is_none_first ? left : right;
  Expr* const value = is_none_first ? right : left;
  if (!is_of(none, TypeKind::none) || !is_of(value, TypeKind::any)) return nullptr;
  const Type* const boolean = basic(TypeKind::boolean);
  Expr* const same = test_for_none(in, if_present(in, value), span);
  Expr* const test = is_equal ? same : in.prim(Prim::not_, boolean, span, {same});
  if (none->op == Op::none) return test;
  // The other operand may have effects, which keep their order.
  if (is_none_first) return in.block_of({none, test}, span);
  std::uint32_t result = 0;
  Expr* const keep = in.copy_to_temp(test, result);
  return in.block_of({keep, none, in.read_local(result, boolean, span)}, span);
}

Expr* refuse_none_beside_empty_string(Inference& in, Expr* value, const Expr& other) {
  const bool has_empty_string =
      is_empty_string(&other) || (other.op == Op::make_list && std::ranges::any_of(other.kids, is_empty_string));
  if (!has_empty_string || in.vars.resolve(value->type)->kind != TypeKind::any || is_in_library(in) ||
      is_also_tested_for_none(in, *value))
    return value;
  return in.call_word("_besideEmptyString", {value}, value->span);
}

Expr* test_cell_in(Inference& in, Expr* item, Expr* container, syntax::Span span) {
  const Type *const wanted = in.vars.zonk(item->type), *const all = in.vars.zonk(container->type);
  if (all->kind != TypeKind::list && all->kind != TypeKind::map && all->kind != TypeKind::range) return nullptr;
  const Type* const each = all->kind == TypeKind::range ? basic(TypeKind::int_) : all->args[0];
  const bool has_cells =
      wanted->kind == TypeKind::any || (wanted->kind == TypeKind::tuple && each->kind == TypeKind::tuple &&
                                        wanted->args.size() == each->args.size() && Inference::holds_any(wanted));
  if (!has_cells || Inference::holds_any(each) || in.vars.is_open(each) || in.vars.is_open(wanted) ||
      each->kind == TypeKind::never)
    return nullptr;
  item = refuse_none_beside_empty_string(in, item, *container);
  return in.native("contains.cell", basic(TypeKind::boolean), span,
                   {container, in.coerce(item, basic(TypeKind::any), item->span)});
}

std::string operator_text(std::string_view name, const Expr& left, const Expr& right) {
  const auto column_of = [](const Expr& operand) -> std::string_view {
    if (operand.op != Op::native || (operand.text != "any.field" && operand.text != "any.index")) return {};
    const Expr& key = operand.kids[1]->op == Op::box ? *operand.kids[1]->kids[0] : *operand.kids[1];
    return key.op == Op::string ? key.text : "";
  };
  if (name[0] == '<' || name[0] == '>' || (column_of(left).empty() && column_of(right).empty()))
    return std::string(name);
  return core::with_columns(name, column_of(left), column_of(right));
}

}  // namespace m31::types
