#include "kernel/data/row_query.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "kernel/data/columns.h"
#include "kernel/data/moment.h"
#include "kernel/data/order.h"
#include "kernel/data/typed_json.h"

namespace m31::data {
namespace {

using Sign = CellCondition::Sign;
using QueryChecked = std::expected<void, std::string>;

constexpr std::size_t query_conditions_max = 64;
constexpr std::array<std::string_view, 6> sign_suffixes{".eq", ".lt", ".le", ".gt", ".ge", ".ne"};

std::optional<std::size_t> count_in(std::string_view text) {
  const auto number = read_parameter(types::basic(types::TypeKind::int_), text, "");
  return number && number->integer >= 0 ? std::optional<std::size_t>(number->integer) : std::nullopt;
}

QueryChecked add_cell_condition(RowQuery& query, QueryPair pair, const std::vector<ColumnType>& columns) {
  const auto find = [&](std::string_view name) { return std::ranges::find(columns, name, &ColumnType::name); };
  const auto suffix = std::ranges::find_if(sign_suffixes, [&](auto each) { return pair.name.ends_with(each); });
  const bool has_sign = suffix != sign_suffixes.end() && find(pair.name) == columns.end();
  if (has_sign) pair.name.resize(pair.name.size() - suffix->size());
  const auto column = find(pair.name);
  if (column == columns.end()) {
    std::vector<std::string_view> names(columns.size());
    std::ranges::transform(columns, names.begin(), &ColumnType::name);
    return std::unexpected(
        fmt::format("there is no column `{}`; the columns are {}", pair.name, fmt::join(names, ", ")));
  }
  if (const auto bound = read_parameter(column->type, pair.value, pair.name); !bound)
    return std::unexpected(bound.error());
  query.conditions.emplace_back(pair.name, has_sign ? static_cast<Sign>(suffix - sign_suffixes.begin()) : Sign::eq,
                                pair.value);
  return {};
}

QueryChecked add_period(RowQuery& query, const QueryPair& pair, const std::vector<ColumnType>& columns) {
  const auto column = std::ranges::find_if(columns, &ColumnType::has_moments);
  if (column == columns.end())
    return std::unexpected(fmt::format("`{}` needs a column of days or times, and there is none", pair.name));
  const auto day = read_iso_day(pair.value);
  if (!day && (column->type->kind == types::TypeKind::any ? !read_iso_time(pair.value)
                                                          : !read_parameter(column->type, pair.value, "")))
    return std::unexpected(fmt::format("{}: expected a day such as 2014-01-01, found `{}`", pair.name, pair.value));
  if (pair.name == "since" || !day) {
    query.conditions.emplace_back(std::string(column->name), pair.name == "since" ? Sign::ge : Sign::le, pair.value);
  } else if (const CivilDay next = CivilDay::of_number(day->number() + 1); next.year <= 9999) {
    // The last day counts up to its end, also in a column of times.
    query.conditions.emplace_back(std::string(column->name), Sign::lt,
                                  fmt::format("{:04}-{:02}-{:02}", next.year, next.month, next.day));
  }
  return {};
}

bool is_moment_cell(Typed cell) {
  if (!cell.value) return false;
  cell = unboxed(cell);
  return is_moment(cell.type) ||
         (cell.type->kind == types::TypeKind::string && read_iso_day(cell.value->text.view().substr(0, 10)));
}

}  // namespace

std::expected<std::optional<TextFormat>, std::string> take_format(QueryPairs& pairs) {
  constexpr std::array<std::string_view, 5> names{"json", "csv", "ndjson", "m31", "html"};
  const auto given = std::ranges::find(pairs, "fmt", &QueryPair::name);
  if (given == pairs.end()) return std::nullopt;
  std::string name = given->value;
  std::erase_if(pairs, [](const QueryPair& pair) { return pair.name == "fmt"; });
  std::ranges::transform(name, name.begin(), [](unsigned char c) { return std::tolower(c); });
  const auto found = std::ranges::find(names, name);
  if (found == names.end())
    return std::unexpected(fmt::format("fmt: expected one of {}, found `{}`", fmt::join(names, ", "), name));
  return static_cast<TextFormat>(found - names.begin());
}

bool CellCondition::holds(Typed cell) {
  static const Datum nothing;
  cell = cell.value ? unboxed(cell) : Typed{types::basic(types::TypeKind::none), &nothing};
  if (cell.value->kind == DatumKind::none) cell.type = types::basic(types::TypeKind::none);
  if (std::exchange(bound_type_, cell.type) != cell.type) {
    auto bound = read_parameter(cell.type, text, column);
    // In a column of Any, a cell with an Int can be compared with a fraction.
    if (!bound && cell.type->kind == types::TypeKind::int_)
      bound = read_parameter(types::basic(types::TypeKind::float_), text, column);
    bound_ = bound ? std::optional(std::move(*bound)) : std::nullopt;
  }
  if (!bound_ || (cell.value->kind == DatumKind::real && std::isnan(cell.value->real))) return sign == Sign::ne;
  if (cell.value->kind == DatumKind::none) return sign == Sign::eq;
  const int order = is_time(cell.type) ? compare(cell.value->items[0], bound_->items[0])
                    : cell.value->kind == DatumKind::integer && bound_->kind == DatumKind::real
                        ? compare(Datum::of_float(static_cast<double>(cell.value->integer)), *bound_)
                        : compare(*cell.value, *bound_);
  const std::array by_sign{order == 0, order<0, order <= 0, order> 0, order >= 0, order != 0};
  return by_sign[static_cast<std::size_t>(sign)];
}

std::vector<ColumnType> columns_of_record(const types::Type* record) {
  const auto names = types::field_names(record);
  const auto held = record->kind == types::TypeKind::record ? record->args : record->constructors[0].types;
  std::vector<ColumnType> columns(names.size());
  for (std::size_t i = 0; i < names.size(); ++i) columns[i] = {names[i], held[i], is_moment(without_none(held[i]))};
  return columns;
}

std::expected<RowQuery, std::string> RowQuery::read(QueryPairs pairs, const std::vector<ColumnType>& columns) {
  if (const auto format = take_format(pairs); !format) return std::unexpected(format.error());
  if (pairs.size() > query_conditions_max)
    return std::unexpected(fmt::format("a query has at most {} conditions", query_conditions_max));
  RowQuery query;
  for (const QueryPair& pair : pairs) {
    QueryChecked added;
    if (pair.name == "after") {
      query.after = pair.value;
    } else if (pair.name == "limit") {
      query.limit = count_in(pair.value).value_or(0);
      if (query.limit == 0 || query.limit > limit_max)
        added =
            std::unexpected(fmt::format("limit: expected a number from 1 to {}, found `{}`", limit_max, pair.value));
    } else if (!columns.empty()) {  // An empty list of Any has no columns, and no row that could fail a condition.
      added = pair.name == "since" || pair.name == "until" ? add_period(query, pair, columns)
                                                           : add_cell_condition(query, pair, columns);
    }
    if (!added) return std::unexpected(added.error());
  }
  return query;
}

std::expected<std::optional<RowPage>, std::string> select_rows(Typed value, QueryPairs pairs) {
  value = unboxed(value);
  const std::vector<Datum>& rows = value.value->items;
  const types::Type* const row = value.type->kind == types::TypeKind::list ? value.type->args[0] : nullptr;
  const bool is_typed = row && !types::field_names(row).empty() && !is_moment(row) && !types::is_set(row);
  Columns names;
  if (row) names.add_all(value);
  if (!row || (!is_typed && !rows.empty() && !names.are_all_named())) {
    if (const auto format = take_format(pairs); !format) return std::unexpected(format.error());
    if (pairs.empty()) return std::nullopt;
    return std::unexpected(fmt::format("`{}` only applies to a list of rows, which this is not", pairs[0].name));
  }
  std::vector<Typed> cells;
  std::vector<ColumnType> columns = is_typed ? columns_of_record(row) : std::vector<ColumnType>();
  if (!is_typed && !rows.empty()) {
    names.cells_of({row, rows.data()}, cells);
    cells.resize(names.names().size());
    for (std::size_t i = 0; i < cells.size(); ++i)
      columns.push_back({names.names()[i], types::basic(types::TypeKind::any), is_moment_cell(cells[i])});
  }
  auto query = RowQuery::read(std::move(pairs), columns);
  if (!query) return std::unexpected(query.error());
  const auto first = count_in(query->after.value_or("0"));
  if (!first) return std::unexpected("after: expected the position of a row, such as 1000");
  std::vector<std::size_t> tested(query->conditions.size());
  for (std::size_t i = 0; i < tested.size(); ++i)
    tested[i] = std::ranges::find(columns, query->conditions[i].column, &ColumnType::name) - columns.begin();

  RowPage page{Datum::of_items({})};
  for (std::size_t at = *first; at < rows.size() && !page.next; ++at) {
    if (!tested.empty()) names.cells_of({row, &rows[at]}, cells);
    cells.resize(columns.size());
    bool fits = true;
    for (std::size_t i = 0; fits && i < tested.size(); ++i) fits = query->conditions[i].holds(cells[tested[i]]);
    if (fits && page.rows.items.size() == query->limit)
      page.next = std::to_string(at);
    else if (fits)
      page.rows.items.push_back(rows[at]);
  }
  return page;
}

}  // namespace m31::data
