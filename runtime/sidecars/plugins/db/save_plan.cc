#include "runtime/sidecars/plugins/db/save_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>

#include "kernel/base/strings.h"
#include "kernel/base/utf8.h"
#include "kernel/data/json_events.h"
#include "kernel/formats/saving/row_fields.h"

namespace m31::db {
namespace {

[[noreturn]] void refuse_save(std::string message) { throw Error{ErrorKind::value_error, std::move(message)}; }

// PostgreSQL would silently cut a longer name, and MySQL refuses it.
void check_name(const std::string& name) {
  constexpr std::size_t name_bytes_max = 63;
  if (name.empty() || name.size() > name_bytes_max || name.contains('\0'))
    refuse_save(
        fmt::format("`{}` cannot be the name of a table or column, which has 1 to {} bytes and no NUL; rename it",
                    name.substr(0, name.find('\0')), name_bytes_max));
}

// Databases ignore the letter case of most names, so an exact match only has precedence.
Column column_named(const std::vector<Column>& columns, const std::string& name) {
  if (const auto exact = std::ranges::find(columns, name, &Column::name); exact != columns.end()) return *exact;
  const auto is_alike = [&](const Column& column) { return words::lower(column.name) == words::lower(name); };
  if (std::ranges::count_if(columns, is_alike) == 1) return *std::ranges::find_if(columns, is_alike);
  refuse_save(fmt::format("there is no column `{}`, but only {}; use `renameColumns` or `dropColumns`", name,
                          listed(columns | std::views::transform(&Column::name))));
}

class IgnoredJson final : public data::JsonEvents {
  void none() override {}
  void boolean(bool) override {}
  void integer(std::int64_t) override {}
  void real(double) override {}
  void text(std::string_view) override {}
  void begin_object() override {}
  void key(std::string_view) override {}
  void end_object() override {}
  void begin_list() override {}
  void end_list() override {}
};

// JSON that M31 cannot hold, such as an integer of 20 digits, is read as its text, and must not return as a string.
bool is_unheld_json(std::string_view text) {
  if (!text.starts_with('[') && !text.starts_with('{')) return false;
  std::string copy(text);
  IgnoredJson events;
  const auto read = data::read_json(copy.data(), copy.size(), events);
  return !read && !read.error().is_syntax;
}

void append_as_json(Cell cell, std::string& to) {
  const bool is_number = cell.kind >= Kind::integer && cell.kind <= Kind::real && is_ascii_digit(cell.text.back());
  if (cell.kind == Kind::list) {
    to += '[';
    for (std::string_view items = cell.text; !items.empty(); to += items.empty() ? "" : ",")
      append_as_json(Cell::take(items), to);
    to += ']';
  } else if (cell.kind == Kind::null) {
    to += "null";
  } else if (is_number || cell.kind == Kind::boolean || cell.kind == Kind::json ||
             (cell.kind == Kind::text && is_unheld_json(cell.text))) {
    to += cell.text;
  } else if (cell.kind == Kind::bytes) {
    refuse_save("JSON has no type for Bytes; convert them with `base64` or `hex`");
  } else {
    formats::append_json_string(std::string(cell.text) + (cell.kind == Kind::time ? "Z" : ""), to);
  }
}

}  // namespace

std::string listed_names(const Strings& names) {
  return listed(names | std::views::transform(quoted_name) | std::ranges::to<Strings>());
}

SavePlan::SavePlan(Connection& connection, const Strings& arguments)
    : table(quoted_table(arguments.at(0), arguments.at(1))),
      replaces(arguments.at(2) == "replace"),
      upserts(arguments[2] == "upsert"),
      key(arguments.begin() + 3, arguments.end()) {
  const std::string &schema = arguments[0], &name = arguments[1];
  check_name(name);
  try {
    columns = connection.describe("select * from " + table + " limit 0");
  } catch (const Error& error) {
    if (error.kind != ErrorKind::not_found) throw;
    is_new = true;
  }
  if (is_new && schema.empty() && name.contains('.')) {
    const std::string prefix = name.substr(0, name.find('.'));
    if (std::ranges::contains(connection.schemas(), prefix))
      refuse_save(
          fmt::format("the name of a table is taken as it is; for a table in `{0}`, pass `schema: \"{0}\"`", prefix));
  }
  if (is_new && upserts && key.empty())
    refuse_save("the table " + table + " does not exist; to create it for an upsert, name its primary key with `key:`");
  if (is_new) return;
  if (arguments[2] == "create")
    refuse_save("the table " + table + R"( already exists; pass `mode: "replace"`, "append" or "upsert")");
  TableTraits traits = connection.traits_of(schema, name);
  if (!traits.has_transactions)
    refuse_save("the engine of " + table + " has no transactions, so a failure would leave half a table; use InnoDB");
  if (replaces && !traits.dependent.empty())
    refuse_save(
        fmt::format("deleting the rows of {} would also change `{}`, which refers to them; use `mode: \"upsert\"`",
                    table, traits.dependent));
  if (upserts && traits.key.empty())
    refuse_save("an upsert needs a primary key, and " + table + " has none; add one with `db.run`");
  for (std::string& each : key) each = column_named(columns, each).name;
  if (!key.empty() && !std::ranges::is_permutation(key, traits.key))
    refuse_save(fmt::format("`key:` differs from the primary key of {}, which is ({})", table, listed(traits.key)));
  key = std::move(traits.key);
}

void SavePlan::fit_to(Connection& connection, const SpooledRows& rows) {
  if (rows.names().empty() && (is_new || !rows.is_empty()))
    refuse_save("the rows have no columns; if there may be no rows, create the table first with `db.run`");
  std::vector<Column> fitted;
  std::set<std::string> taken;
  for (auto [name, values] : std::views::zip(rows.names(), rows.values())) {
    check_name(name);
    const Column& column = fitted.emplace_back(is_new ? Column{name} : column_named(columns, name));
    if (!taken.insert(column.name).second) refuse_save("two columns of the rows mean `" + column.name + "`; drop one");
    if (is_new)
      definition += fmt::format("{}{} {}", definition.empty() ? "(" : ", ", quoted_name(name),
                                connection.type_for(values, std::ranges::contains(key, name)));
  }
  columns = std::move(fitted);
  for (const std::string& each : key)
    if ((is_new || (upserts && !rows.is_empty())) && !taken.contains(each))
      refuse_save("the rows lack the column `" + each + "`, which belongs to the primary key");
  if (is_new) definition += key.empty() ? ")" : ", primary key (" + listed_names(key) + "))";
}

std::string SavePlan::column_list() const {
  return listed_names(columns | std::views::transform(&Column::name) | std::ranges::to<Strings>());
}

std::string SavePlan::conflict_clause() const {
  Strings changes;
  for (const Column& column : columns)
    if (!std::ranges::contains(key, column.name))
      changes.push_back(fmt::format("{0} = excluded.{0}", quoted_name(column.name)));
  return " on conflict (" + listed_names(key) + ") do " +
         (changes.empty() ? "nothing" : "update set " + listed(changes));
}

Cell cell_for(Cell cell, Kind wanted, const std::string& column, std::string& room) {
  if (cell.kind == Kind::null || (cell.kind == Kind::missing && wanted != Kind::text)) return {};
  if (cell.kind == wanted) return cell;
  room.clear();
  if (wanted == Kind::json || cell.kind == Kind::list) {
    append_as_json(cell, room);
    return {Kind::json, room};
  }
  if (wanted == Kind::text && cell.kind != Kind::bytes)
    return {Kind::text, cell.kind == Kind::time ? room.append(cell.text) += 'Z' : cell.text};
  if (wanted != Kind::integer || (cell.kind != Kind::decimal && cell.kind != Kind::real)) return cell;
  // MySQL would round it silently, and PostgreSQL would refuse even 3.0.
  const std::size_t point = std::min(cell.text.find('.'), cell.text.size());
  if (cell.text.find_first_not_of('0', point + 1) != std::string_view::npos)
    refuse_save(fmt::format("the column `{}` holds integers, but a row has {}; use `round`", column, cell.text));
  return {Kind::decimal, cell.text.substr(0, point)};
}

}  // namespace m31::db
