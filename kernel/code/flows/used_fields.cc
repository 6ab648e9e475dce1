#include "kernel/code/flows/used_fields.h"

#include <algorithm>
#include <string_view>

#include "kernel/code/expr_builder.h"
#include "kernel/code/flows/flow_shape.h"
#include "kernel/code/flows/row_uses.h"

namespace m31::code {
namespace {

using core::Expr;
using core::FnInstance;
using core::Op;

bool is_json_reader(const Expr& expr) {
  return expr.op == Op::native && (expr.text == "json.lines" || expr.text == "json.opened");
}
bool is_dynamic_reader(const Expr& expr) {
  if (is_scan_of_groups(expr)) return expr.type->args[0]->args[0]->kind == types::TypeKind::any;
  return (is_reader(expr) || is_scan(expr)) && expr.type->args[0]->kind == types::TypeKind::any;
}

bool has_dynamic_reader(const Expr& expr) {
  return is_dynamic_reader(expr) ||
         std::ranges::any_of(expr.kids, [](const Expr* kid) { return has_dynamic_reader(*kid); });
}

const Expr* told_of(const ExprBuilder& build, std::string_view native, const Expr* reader, const RowUses& uses) {
  ExprBuilder::Kids arguments{reader};
  for (const std::string_view name : uses.fields) arguments.push_back(build.string(name));
  return build.native(native, reader->type, arguments);
}

const Expr* narrowed(const Expr& expr, FnInstance& function, Arena& arena) {
  if (!has_dynamic_reader(expr)) return &expr;
  const ExprBuilder build(arena, function, expr);
  const Expr* copy = build.with_kids(expr, [&](const Expr& kid) { return narrowed(kid, function, arena); });
  if (!is_dynamic_reader(expr)) return copy;
  const RowUses uses = uses_of_rows(function, expr);
  // With `rows.needed`, a reader has the columns and the warnings of whole rows, but may leave the other cells None.
  if (uses.is_whole && uses.meets_table_function && (is_reader(expr) || is_distant_scan(expr)) && !is_json_reader(expr))
    if (const RowUses behind = uses_behind_table_functions(function, expr); !behind.is_whole)
      copy = told_of(build, "rows.needed", copy, behind);
  if (uses.is_whole ? !is_table_reader(expr) || uses.fields.empty() : uses.needs_names && is_json_reader(expr))
    return copy;
  // Whole rows keep all their columns, but a field that they are asked for may only be a column of later files.
  if (uses.is_whole) return told_of(build, "rows.expect", copy, uses);
  // With `rows.only`, it is an error if no file has a used column. A row that is stored may never be asked for it.
  // Rows from elsewhere must have the same columns whether or not their stream can be followed.
  const bool is_sparse =
      uses.needs_names || (is_opened(expr) && !is_json_reader(expr)) || (is_table_reader(expr) && uses.is_stored);
  return told_of(build, is_sparse ? "rows.sparse" : "rows.only", copy, uses);
}

}  // namespace

bool is_table_reader(const Expr& expr) {
  return expr.op == Op::native && (expr.text == "csv.stream" || expr.text == "tsv.stream" ||
                                   expr.text == "csv.opened" || expr.text == "tsv.opened");
}

bool is_reader(const Expr& expr) {
  return is_table_reader(expr) || is_json_reader(expr) ||
         (expr.op == Op::native && (expr.text == "parquet.stream" || expr.text == "parquet.opened"));
}

bool is_narrowing(const Expr& expr) {
  return expr.op == Op::native && (expr.text == "rows.only" || expr.text == "rows.sparse" ||
                                   expr.text == "rows.needed" || expr.text == "rows.expect");
}

const Expr* with_used_fields(FnInstance& function, Arena& arena) { return narrowed(*function.body, function, arena); }

}  // namespace m31::code
