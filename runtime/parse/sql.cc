#include <sqlite3.h>

#include <algorithm>
#include <memory>

#include "runtime/parse/tables.h"

namespace m31::runtime {

namespace {

using data::PackedCell;
using Kind = PackedCell::Kind;
using Statement = std::unique_ptr<sqlite3_stmt, decltype(&sqlite3_finalize)>;

// What SQLite has no type for comes back as it went in where its column is declared so.
constexpr std::pair<Kind, const char*> declared_types[] = {
    {Kind::day, "date"}, {Kind::time, "timestamp"}, {Kind::time, "datetime"}, {Kind::boolean, "boolean"}};

std::string identifier(std::string_view name) {
  std::string quoted = "\"";
  for (const char c : name) quoted.append(c == '"' ? 2 : 1, c);
  return quoted + '"';
}

Statement prepare(sqlite3* database, const char* text, const char** rest = nullptr) {
  sqlite3_stmt* made = nullptr;
  sqlite3_prepare_v2(database, text, -1, &made, rest);
  return {made, sqlite3_finalize};
}

int bind_cell(sqlite3_stmt* statement, int place, const PackedCell& cell) {
  switch (cell.kind) {
    case Kind::none:
      return sqlite3_bind_null(statement, place);
    case Kind::integer:
    case Kind::boolean:
      return sqlite3_bind_int64(statement, place, cell.integer());
    case Kind::real:
      return sqlite3_bind_double(statement, place, cell.real());
    case Kind::duration:
      return sqlite3_bind_double(statement, place, cell.integer() / 1e9);
    case Kind::bytes:
      return sqlite3_bind_blob64(statement, place, cell.text.data(), cell.text.size(), SQLITE_STATIC);
    default:
      return sqlite3_bind_text64(statement, place, cell.text.data(), cell.text.size(), SQLITE_STATIC, SQLITE_UTF8);
  }
}

bool load_table(sqlite3* database, std::string_view name, std::string_view cells) {
  std::vector<std::string> names = data::read_column_names(cells);
  if (names.empty()) names = {"empty"};
  std::vector<unsigned> kinds(names.size());
  PackedCell cell;
  std::string_view rest = cells;
  for (std::size_t i = 0; cell.read(rest); ++i) kinds[i % names.size()] |= 1U << static_cast<int>(cell.kind);
  std::string columns, places;
  for (std::size_t i = 0; i < names.size(); ++i) {
    const auto* type = std::ranges::find_if(
        declared_types, [&](const auto& each) { return (kinds[i] & ~1U) == 1U << static_cast<int>(each.first); });
    columns += (i ? ", " : "") + identifier(names[i]) + " " + (type == std::end(declared_types) ? "" : type->second);
    places += i ? ", ?" : "?";
  }
  if (sqlite3_exec(database, ("begin; create table " + identifier(name) + "(" + columns + ")").c_str(), nullptr,
                   nullptr, nullptr) != SQLITE_OK)
    return false;
  const Statement insert = prepare(database, ("insert into " + identifier(name) + " values(" + places + ")").c_str());
  for (std::size_t place = 1; cell.read(cells); place = place % names.size() + 1) {
    bind_cell(insert.get(), place, cell);
    if (place == names.size() &&
        (sqlite3_step(insert.get()) != SQLITE_DONE || sqlite3_reset(insert.get()) != SQLITE_OK))
      return false;
  }
  return sqlite3_exec(database, "commit", nullptr, nullptr, nullptr) == SQLITE_OK;
}

PackedCell result_cell(sqlite3_stmt* query, int i, Kind declared) {
  const int type = sqlite3_column_type(query, i);
  if (type == SQLITE_NULL) return {};
  if (type == SQLITE_FLOAT) return PackedCell::of(sqlite3_column_double(query, i));
  if (type == SQLITE_INTEGER) {
    const std::uint64_t bits = sqlite3_column_int64(query, i);
    return {declared == Kind::boolean && bits <= 1 ? declared : Kind::integer, bits};
  }
  const void* bytes = type == SQLITE_BLOB ? sqlite3_column_blob(query, i) : sqlite3_column_text(query, i);
  return {type == SQLITE_BLOB ? Kind::bytes : std::max(declared, Kind::text), 0,
          std::string_view(static_cast<const char*>(bytes), sqlite3_column_bytes(query, i))};
}

// SQLite's own, and the names that would have been right.
std::string complaint(sqlite3* database) {
  std::string said = sqlite3_errmsg(database);
  const bool lacks_table = said.starts_with("no such table");
  if (!lacks_table && !said.starts_with("no such column")) return said;
  const Statement names = prepare(
      database, lacks_table ? "select name from sqlite_schema where type in ('table', 'view') limit 20"
                            : "select distinct c.name from sqlite_schema t, pragma_table_info(t.name) c limit 20");
  for (const char* before = "; there is "; sqlite3_step(names.get()) == SQLITE_ROW; before = ", ")
    if (const unsigned char* name = sqlite3_column_text(names.get(), 0))
      said.append(before).append(reinterpret_cast<const char*>(name));
  return said;
}

ParseResult answer_query(sqlite3* database, std::string_view request, Payload& table) {
  const std::vector<std::string> text = data::read_column_names(request);
  if (text.size() != 1) return refused("sql: there is no query");
  const char* rest = "";
  const Statement query = prepare(database, text[0].c_str(), &rest);
  if (!query && sqlite3_errcode(database) != SQLITE_OK) return refused("sql: " + complaint(database));
  if (!query || prepare(database, rest) || sqlite3_errcode(database) != SQLITE_OK ||
      !sqlite3_stmt_readonly(query.get()))
    return refused("sql takes one query, which changes nothing");
  int given = 0;
  for (PackedCell cell; cell.read(request);) bind_cell(query.get(), ++given, cell);
  if (const int wanted = sqlite3_bind_parameter_count(query.get()); given != wanted)
    return refused("sql: the query has " + std::to_string(wanted) + " parameters, and " + std::to_string(given) +
                   " are given");
  std::vector<std::string> names;
  std::vector<Kind> declared(sqlite3_column_count(query.get()));
  for (std::size_t i = 0; i < declared.size(); ++i) {
    names.emplace_back(sqlite3_column_name(query.get(), i));
    for (const auto& [kind, name] : declared_types)
      if (sqlite3_stricmp(sqlite3_column_decltype(query.get(), i), name) == 0) declared[i] = kind;
  }
  data::write_column_names(names, table.bytes());
  int status = 0;
  while ((status = sqlite3_step(query.get())) == SQLITE_ROW) {
    for (std::size_t i = 0; i < declared.size(); ++i) result_cell(query.get(), i, declared[i]).write(table.bytes());
    if (table.overfull()) return std::unexpected(table.too_large());
  }
  return status == SQLITE_DONE ? ParseResult() : refused(std::string("sql: ") + sqlite3_errmsg(database));
}

// No other file is opened, and no setting changed.
int authorize(void*, int action, const char* first, const char* second, const char*, const char*) {
  const bool is_denied = action == SQLITE_ATTACH ||
                         (action == SQLITE_PRAGMA && second && sqlite3_strlike("%\\_info", first, '\\') &&
                          sqlite3_strlike("%\\_list", first, '\\')) ||
                         (action == SQLITE_FUNCTION && (sqlite3_stricmp(second, "fts3_tokenizer") == 0 ||
                                                        sqlite3_stricmp(second, "load_extension") == 0));
  return is_denied ? SQLITE_DENY : SQLITE_OK;
}

}  // namespace

ParseResult run_sql(std::string_view path, std::string_view tables, Payload& table) {
  constexpr int busy_ms = 5000;
  sqlite3* database = nullptr;
  const int opened =
      sqlite3_open_v2(path.empty() ? ":memory:" : std::string(path).c_str(), &database,
                      (path.empty() ? SQLITE_OPEN_READWRITE : SQLITE_OPEN_READONLY) | SQLITE_OPEN_NOMUTEX, nullptr);
  const std::unique_ptr<sqlite3, decltype(&sqlite3_close)> closes(database, sqlite3_close);
  if (opened != SQLITE_OK) return refused("sql: " + std::string(path) + ": " + sqlite3_errmsg(database));
  sqlite3_busy_timeout(database, busy_ms);
  sqlite3_db_config(database, SQLITE_DBCONFIG_DEFENSIVE, 1, nullptr);
  sqlite3_db_config(database, SQLITE_DBCONFIG_TRUSTED_SCHEMA, 0, nullptr);
  if (path.empty()) {
    sqlite3_db_config(database, SQLITE_DBCONFIG_DQS_DML, 0, nullptr);  // else a misspelt "column" is a text
    sqlite3_exec(database, "pragma temp_store = memory", nullptr, nullptr, nullptr);
  }
  sqlite3_set_authorizer(database, authorize, nullptr);
  std::string_view name, cells;
  while (data::read_sized(tables, name) && data::read_sized(tables, cells) && !name.empty())
    if (!load_table(database, name, cells))
      return refused("sql: table " + identifier(name) + ": " + sqlite3_errmsg(database));
  return answer_query(database, cells, table);
}

}  // namespace m31::runtime
