#include "kernel/checker/calls/value_contents.h"

#include <fmt/format.h>

#include <array>

#include "kernel/checker/describe.h"

namespace m31::types {
namespace {

Expr* details_of_handle(Inference& in, Expr* value) {
  const Type* const details = map_of(basic(TypeKind::string), basic(TypeKind::string));
  if (value->type->kind == TypeKind::sandbox) return in.host("sandbox.facts", details, value->span, {value});
  if (value->type->kind == TypeKind::stream) return in.native("reflect.source", details, value->span, {value});
  return in.make_with(Op::make_map, details, value->span, {});
}

}  // namespace

Expr* add_content_fields(Inference& in, const ValueReader& value, bool needs_columns,
                         std::vector<std::pair<std::string_view, Expr*>>& fields) {
  using Names = std::array<std::string_view, 4>;
  constexpr Names names{"rows", "memory", "columns", "shape"}, column_names{"name", "type", "missing", "examples"};
  const Type *const whole = basic(TypeKind::int_), *const string = basic(TypeKind::string);
  const Type* const column = record_of(column_names, std::array{string, string, whole, list_of(string)});
  const Type* const all = record_of(names, std::array{whole, whole, list_of(column), string});
  Expr* const described = value();
  const syntax::Span span = described->span;
  std::uint32_t outline = 0;
  Expr* const first = in.copy_to_temp(
      in.native("reflect.outline", all, span, {described, in.bool_const(needs_columns, span)}), outline);
  for (std::uint32_t i = 0; i < names.size(); ++i) {
    fields.emplace_back(names[i], in.make(Op::field, all->args[i], span, {in.read_local(outline, all, span)}));
    fields.back().second->index = i;
  }
  fields.emplace_back("details", details_of_handle(in, value()));
  return first;
}

Expr* help_of_value(Inference& in, const ValueReader& value, Description of) {
  const std::string whole = help_text(of);
  of.methods.clear();
  const std::string head = help_text(of);
  const std::string for_table =
      fmt::format("\n  describe({0}) computes statistics, and reflect({0}).methods lists the functions that take it.\n",
                  of.name.size() > 24 ? "x" : of.name);
  in.instance.named_calls += whole;  // Code is reused by its identity.
  Expr* const described = value();
  const auto text = [&](std::string_view each) { return in.string_const(each, described->span); };
  return in.native(
      "reflect.page", basic(TypeKind::string), described->span,
      {described, details_of_handle(in, value()), text(head), text(whole.substr(head.size())), text(for_table)});
}

}  // namespace m31::types
