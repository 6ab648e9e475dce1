#include "kernel/code/flows/reshaping_stages.h"

#include <algorithm>

#include "kernel/code/expr_builder.h"
#include "kernel/code/flows/flow_roles.h"
#include "kernel/code/flows/flow_shape.h"
#include "kernel/code/flows/used_fields.h"

namespace m31::code {
namespace {

using core::Expr;
using core::Op;

bool may_change_result(const Expr& expr) {
  bool is_found = expr.op == Op::return_ || expr.place || (expr.op == Op::set_local && expr.index == 0);
  for_each_part(expr, [&](const Expr& part) { is_found = is_found || may_change_result(part); });
  return is_found;
}

// Returns the result of the function that `map` applies, or null.
const Expr* result_of_mapping(const core::FnInstance& stage) {
  if (stage.name != "map" || stage.body->op != Op::for_stream) return nullptr;
  const Expr& giving = value_of(*stage.body->kids[1]);
  if (giving.text != "stream.give") return nullptr;
  const Expr& call = value_of(*giving.kids[0]);
  if (call.op != Op::call || !call.callee->body || may_change_result(*call.callee->body)) return nullptr;
  return &value_of(*call.callee->body);
}

// Returns nothing unless this is like `{...r, more: 1}`, where `r` is the function's parameter.
RecordParts parts_of_merge(const Expr* merge) {
  if (!merge || merge->op != Op::native || merge->text != "any.merge" || merge->kids[0]->op != Op::make_list) return {};
  RecordParts parts;
  for (const Expr* const part : merge->kids[0]->kids) {
    const bool is_record = part->op == Op::box && part->kids[0]->type->kind == types::TypeKind::record;
    if (!is_record && (part->op != Op::local || part->index != 0)) return {};
    parts.push_back(is_record ? part->kids[0]->type : types::basic(types::TypeKind::any));
  }
  return parts;
}

}  // namespace

RecordParts parts_of_mapped_rows(const core::FnInstance& stage) {
  const Expr* row = result_of_mapping(stage);
  if (!row || row->type->kind != types::TypeKind::any) return {};
  while (row->op == Op::box || (row->op == Op::call && row->callee->name == "_cell")) row = &value_of(*row->kids[0]);
  return row->type->kind == types::TypeKind::record ? RecordParts{row->type} : parts_of_merge(row);
}

RecordParts composed_parts(const RecordParts& first, const RecordParts& second) {
  if (first.empty() || second.empty()) return first.empty() ? second : first;
  RecordParts parts;
  for (const types::Type* const part : second)
    parts.append_range(part->kind == types::TypeKind::any ? first : RecordParts{part});
  return parts;
}

// A stream that has been followed through a variable shows the function that both of them call.
bool is_reshaping(const Expr& call) {
  if (!is_library_call(call) || !is_stream(call) || call.kids.empty() || !is_stream(*call.kids[0])) return false;
  const std::string_view name = call.callee->name;
  return name == "renameColumns" || name == "dropColumns" || name == "_reshaped";
}

std::optional<ColumnChanges> literal_changes(const Expr& call) {
  if (!is_reshaping(call) || call.kids.size() != 2) return std::nullopt;
  const Expr& names = *call.kids[1];
  const bool renames = names.op == Op::make_map;
  if ((!renames && names.op != Op::make_list) ||
      !std::ranges::all_of(names.kids, [](const Expr* name) { return name->op == Op::string; }))
    return std::nullopt;
  ColumnChanges changes;
  for (std::size_t i = 0; i < names.kids.size(); i += renames ? 2 : 1)
    changes[names.kids[i]->text] = renames ? std::optional(names.kids[i + 1]->text) : std::nullopt;
  return changes;
}

std::string identity_of_changes(const Expr& call) {
  std::string identity;
  if (literal_changes(call))
    for (const Expr* name : call.kids[1]->kids) identity += syntax::hash_bytes(name->text).hex();
  return identity;
}

bool has_lasting_columns(const Expr& stream) {
  const Expr& rows = value_of(stream);
  if (!is_stream(rows)) return false;
  if (rows.type->args[0]->kind == types::TypeKind::record || is_distant_scan(rows)) return true;
  if (is_reader(rows)) return stage_name(rows) != "json";
  return keeps_lasting_columns(rows) && has_lasting_columns(*rows.kids[0]);
}

bool keeps_lasting_columns(const Expr& stage) {
  if (is_narrowing(stage) || is_reshaping(stage)) return true;
  if (!is_library_call(stage)) return false;
  const std::string_view name = stage.callee->name;
  return (has_role(name, Role::drops_items) && has_role(name, Role::lazy_stage)) || name == "withFile" ||
         name == "fillMissing" || !parts_of_merge(result_of_mapping(*stage.callee)).empty();
}

}  // namespace m31::code
