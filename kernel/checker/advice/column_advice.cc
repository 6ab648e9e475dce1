#include "kernel/checker/advice/column_advice.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <ranges>

#include "kernel/checker/advice/habits.h"
#include "kernel/syntax/printer.h"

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

bool may_be_table(Inference& in, const Type* table) {
  table = in.vars.resolve(table);
  if (table->kind != TypeKind::list && table->kind != TypeKind::stream) return false;
  const Type* const row = in.vars.resolve(table->args[0]);
  return row->kind == TypeKind::any || !field_names(row).empty();
}

bool names_column(const syntax::Node* node) { return node->is(Kind::string_lit) || node->is(Kind::field_fn); }

// Returns the way to write a key that has been written as strings, or in parentheses.
std::string as_columns(const syntax::Node& key) {
  if (key.is(Kind::field_fn)) return syntax::print(key);
  if (key.is(Kind::string_lit)) return "." + (is_plain_name(key.text) ? std::string(key.text) : syntax::print(key));
  return fmt::format("[{}]",
                     fmt::join(key.kids | std::views::transform([](auto* kid) { return as_columns(*kid); }), ", "));
}

}  // namespace

std::string advice_for_column(Inference& in, const Type* table, std::string_view name) {
  if (!may_have_column(in, table, name)) return {};
  return fmt::format("use `map({})` to get that column of each row",
                     as_columns({.kind = Kind::string_lit, .text = name}));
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
  return in.error(index.span, message, fmt::format("use `keepColumns({})` to keep those columns", as_columns(index)));
}

Expr* refuse_quoted_columns(Inference& in, const Callable& callable, const std::vector<Arg>& args) {
  constexpr std::string_view functions[] = {
      "sortBy", "groupBy", "countBy", "sumBy", "meanBy",  "minBy",   "maxBy", "topBy",  "uniqBy",    "summarizeBy",
      "hist",   "scatter", "line",    "bar",   "boxPlot", "fitLine", "pivot", "joinBy", "columnsBy", "changes"};
  if (args.size() < 2 || callable.empty() || !callable.levels[0][0]->context.module->is_library ||
      std::ranges::count(functions, callable.name) == 0 || !may_be_table(in, args[0].value->type) ||
      !callable.levels.back()[0]->context.module->is_library || (callable.name == "pivot" && args.size() == 2))
    return nullptr;
  std::vector<syntax::Edit> edits;
  std::vector<std::string> columns;
  const std::size_t first = callable.name == "joinBy" || callable.name == "changes" ? 2 : 1;
  for (std::size_t i = first; i < args.size(); ++i) {
    const Arg& arg = args[i];
    // A later string without a name may be the title of a chart.
    constexpr std::string_view options[] = {"by", "color", "orderBy", "right"};
    const bool is_column = arg.name.empty() ? i == columns.size() + first : std::ranges::contains(options, arg.name);
    if (!is_column || !arg.node) continue;
    const bool has_several = (arg.node->is(Kind::list) || (arg.node->is(Kind::tuple) && arg.name.empty())) &&
                             !arg.node->kids.empty() && std::ranges::all_of(arg.node->kids, names_column);
    if (!arg.node->is(Kind::string_lit) && !has_several) continue;
    columns.push_back(as_columns(*arg.node));
    edits.push_back({arg.span, columns.back()});
  }
  if (edits.empty()) return nullptr;
  std::string advice = fmt::format("write `{}`", fmt::join(columns, "` and `"));
  // In pandas, `count` after `groupby` counts the rows of each group. Here it would count the groups.
  if (callable.name == "groupBy") advice += fmt::format("; `countBy({})` counts the rows of each group", columns[0]);
  const char* const rule = columns[0].starts_with('[') ? "takes a key of several columns as a list of fields"
                                                       : "selects a column with a function, not with a string";
  return in.error(edits[0].span, fmt::format("`{}` {}", callable.name, rule), std::move(advice), edits);
}

std::string advice_for_table_call(Inference& in, std::string_view name, const std::vector<Arg>& args) {
  if (args.empty() || !args[0].value || !in.reporter.is_users_text()) return {};
  const Type* const first = in.vars.resolve(args[0].value->type);
  if (first->kind == TypeKind::map && may_be_table(in, first->args[1]))
    return std::string(advice_for_call(fmt::format("{}:groups", name)));
  if (args.size() < 2 || !may_be_table(in, first)) return {};
  return std::string(advice_for_call(fmt::format("{}:table", name)));
}

}  // namespace m31::types
