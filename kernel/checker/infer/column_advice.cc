#include "kernel/checker/infer/column_advice.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>

namespace m31::types {
namespace {

using syntax::Kind;

bool may_have_column(Inference& in, const Type* table, std::string_view name) {
  if (table->kind != TypeKind::list && table->kind != TypeKind::stream) return false;
  const Type* const row = in.vars.resolve(table->args[0]);
  return row->kind == TypeKind::any || field_index(row, name) >= 0;
}

bool is_plain_name(std::string_view name) {
  const auto is_letter = [](unsigned char c) { return std::isalnum(c) != 0 || c == '_'; };
  return !name.empty() && std::isdigit(static_cast<unsigned char>(name[0])) == 0 &&
         std::ranges::all_of(name, is_letter);
}

}  // namespace

std::string advice_for_column(Inference& in, const Type* table, std::string_view name) {
  if (!may_have_column(in, table, name)) return {};
  return is_plain_name(name) ? fmt::format("use `map(.{})` to get that column of each row", name)
                             : fmt::format("use `map(r => r[\"{}\"])` to get that column of each row", name);
}

Expr* refuse_column_index(Inference& in, const Type* table, const syntax::Node& index) {
  const auto is_column = [&](const syntax::Node* name) {
    return name->is(Kind::string_lit) && may_have_column(in, table, name->text);
  };
  const std::string message = "a value of type " + show(table) + " cannot be indexed by the name of a column";
  // "2" is more likely a number that has not been converted.
  if (is_column(&index) && index.text.find_first_not_of("0123456789") != std::string_view::npos)
    return in.error(index.span, message, advice_for_column(in, table, index.text));
  if (!index.is(Kind::list) || index.kids.empty() || !std::ranges::all_of(index.kids, is_column)) return nullptr;
  std::vector<std::string> fields;
  fields.reserve(index.size());
  for (const syntax::Node* const name : index.kids)
    fields.push_back(is_plain_name(name->text) ? fmt::format("r.{}", name->text)
                                               : fmt::format("\"{0}\": r[\"{0}\"]", name->text));
  return in.error(index.span, message,
                  fmt::format("use `map(r => {{{}}})` to keep those columns", fmt::join(fields, ", ")));
}

}  // namespace m31::types
