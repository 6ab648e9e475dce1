// SQLite. It only stores integers, doubles, text and bytes, so the declared type of a column says what those mean.
#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>
#include <cmath>
#include <memory>
#include <span>

#include "kernel/base/strings.h"
#include "kernel/base/utf8.h"
#include "runtime/sidecars/plugins/db/connection.h"
#include "runtime/sidecars/plugins/db/result_writer.h"
#include "runtime/sidecars/plugins/db/save_plan.h"
#include "runtime/sidecars/plugins/db/text_cells.h"

namespace m31::db {
namespace {

struct Libsqlite : ClientLibrary {
  Libsqlite() : ClientLibrary("libsqlite3.so.0", "libsqlite3-0") {}
  M31_LOADED(sqlite3_bind_blob64);
  M31_LOADED(sqlite3_bind_double);
  M31_LOADED(sqlite3_bind_int64);
  M31_LOADED(sqlite3_bind_null);
  M31_LOADED(sqlite3_bind_text64);
  M31_LOADED(sqlite3_busy_timeout);
  M31_LOADED(sqlite3_close_v2);
  M31_LOADED(sqlite3_column_count);
  M31_LOADED(sqlite3_column_decltype);
  M31_LOADED(sqlite3_column_name);
  M31_LOADED(sqlite3_column_value);
  M31_LOADED(sqlite3_db_config);
  M31_LOADED(sqlite3_errcode);
  M31_LOADED(sqlite3_errmsg);
  M31_LOADED(sqlite3_finalize);
  M31_LOADED(sqlite3_limit);
  M31_LOADED(sqlite3_open_v2);
  M31_LOADED(sqlite3_prepare_v2);
  M31_LOADED(sqlite3_reset);
  M31_LOADED(sqlite3_step);
  M31_LOADED(sqlite3_stmt_readonly);
  M31_LOADED(sqlite3_value_blob);
  M31_LOADED(sqlite3_value_bytes);
  M31_LOADED(sqlite3_value_double);
  M31_LOADED(sqlite3_value_int64);
  M31_LOADED(sqlite3_value_text);
  M31_LOADED(sqlite3_value_type);
};

// The first of these that the type contains counts.
Kind kind_of_declared(const char* declared) {
  constexpr std::pair<std::string_view, Kind> kinds[] = {
      {"bool", Kind::boolean},    {"json", Kind::json},       {"timestamptz", Kind::time}, {"timestamp", Kind::clock},
      {"datetime", Kind::clock},  {"date", Kind::date},       {"time", Kind::time_of_day}, {"interval", Kind::duration},
      {"decimal", Kind::decimal}, {"numeric", Kind::decimal}, {"int", Kind::integer},      {"char", Kind::text},
      {"text", Kind::text},       {"clob", Kind::text},       {"blob", Kind::bytes},       {"real", Kind::real},
      {"floa", Kind::real},       {"doub", Kind::real}};
  const std::string type = words::lower(declared ? declared : "");
  const auto* const found = std::ranges::find_if(kinds, [&](const auto& each) { return type.contains(each.first); });
  return found == std::end(kinds) ? Kind::null : found->second;
}

class Sqlite final : public Connection, private Libsqlite {
 public:
  explicit Sqlite(const Request& request) : path_(request.address.name) {
    constexpr int lock_wait_ms = 30'000;
    // A reader has to be able to roll back what a killed writer has left. SQLite still opens a protected file.
    int flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_NOFOLLOW;
    if (request.job == "run" || request.job == "check" || request.job == "save") flags |= SQLITE_OPEN_CREATE;
    if (sqlite3_open_v2(path_.c_str(), &database_, flags, nullptr) != SQLITE_OK) fail();
    sqlite3_busy_timeout(database_, lock_wait_ms);
    sqlite3_db_config(database_, SQLITE_DBCONFIG_DEFENSIVE, 1, nullptr);
    sqlite3_db_config(database_, SQLITE_DBCONFIG_ENABLE_FTS3_TOKENIZER, 0, nullptr);  // It takes a pointer from SQL.
    sqlite3_db_config(database_, SQLITE_DBCONFIG_DQS_DML, 0, nullptr);  // Otherwise a misspelt "column" is a string.
    if (!request.is_in_sandbox) return;
    sqlite3_limit(database_, SQLITE_LIMIT_ATTACHED, 0);  // ATTACH and VACUUM INTO name other files.
    run("pragma hard_heap_limit = 268435456");
  }
  ~Sqlite() override { sqlite3_close_v2(database_); }

  Strings run(const std::string& statement) override {
    Strings values;
    for (const Statement prepared = prepare(statement); step(prepared);)
      values.emplace_back(text_of(sqlite3_column_value(prepared.get(), 0)));
    return values;
  }

  std::vector<Column> describe(const std::string& query) override { return columns_of(prepare(query)); }

  void read(const std::string& query, ResultWriter& result) override {
    const Statement prepared = prepare(query);
    if (!sqlite3_stmt_readonly(prepared.get()))
      throw Error{ErrorKind::value_error, std::string("this statement changes the database") + advice_for_change};
    result.begin(columns_of(prepared));
    while (step(prepared)) {
      std::size_t size_bytes = 0;
      for (int i = 0; i < std::ssize(result.columns()); ++i)
        if (formats::ColumnBuilder* const cells = result.cells_of(i))
          size_bytes += add_value(sqlite3_column_value(prepared.get(), i), result.columns()[i].kind, *cells);
      result.end_row(size_bytes);
    }
  }

  std::string query_for_names() override {
    return R"(select 'main' as schema, t.name as "table", c.name as "column", c.type
              from sqlite_schema t, pragma_table_info(t.name) c
              where t.type in ('table', 'view') and t.name not glob 'sqlite_*' order by 2, c.cid)";
  }

  Strings schemas() override { return {"main"}; }

  TableTraits traits_of(const std::string&, const std::string& table) override {
    return {run("select name from pragma_table_info(" + data::sql_quoted(table, '\'') + ") where pk > 0")};
  }

  // Without TEXT in its name, SQLite would convert a string that looks like a number.
  std::string type_for(const ColumnValues& values, bool is_key) override {
    constexpr std::string_view types[] = {"text",     "text", "boolean",   "bigint",      "real",
                                          "real",     "date", "timestamp", "timestamptz", "time",
                                          "interval", "blob", "text",      "json text",   "json text"};
    const bool needs_digits = (values.kind == Kind::decimal || values.kind == Kind::real) && values.has_long;
    return std::string(needs_digits ? "decimal text" : types[std::to_underlying(values.kind)]) +
           (is_key ? " not null" : "");
  }

  std::string prepare_save(const SavePlan& plan, SpooledRows& rows) override {
    run("begin immediate");
    if (plan.is_new) run("create table " + plan.table + plan.definition);
    if (plan.replaces) run("delete from " + plan.table);
    if (rows.is_empty()) return "commit";
    const std::vector<Column> columns = describe("select " + plan.column_list() + " from " + plan.table);
    const Statement insert =
        prepare(fmt::format("insert into {} ({}) values ({}){}", plan.table, plan.column_list(),
                            listed(Strings(columns.size(), "?")), plan.upserts ? plan.conflict_clause() : ""));
    Strings rooms(columns.size());
    for (std::span<const Cell> row; !(row = rows.next_row()).empty(); sqlite3_reset(insert.get())) {
      for (std::size_t i = 0; i < row.size(); ++i)
        if (bind(insert.get(), static_cast<int>(i) + 1, cell_for(row[i], columns[i].kind, columns[i].name, rooms[i]),
                 columns[i].kind) != SQLITE_OK)
          fail();
      step(insert);
    }
    return "commit";
  }

  // The end of the process ends the statement, and the next connection rolls it back.
  std::function<void()> canceller() override {
    return [] {};
  }

 private:
  using Statement = std::unique_ptr<sqlite3_stmt, int (*)(sqlite3_stmt*)>;

  [[noreturn]] void fail() {
    const std::string said = sqlite3_errmsg(database_);
    switch (sqlite3_errcode(database_)) {
      case SQLITE_CANTOPEN:
        throw Error{ErrorKind::not_found, "cannot open " + path_ + "; check the path"};
      case SQLITE_NOTADB:
      case SQLITE_CORRUPT:
        throw Error{ErrorKind::bad_data, path_ + ": " + said};
      case SQLITE_BUSY:
        throw Error{ErrorKind::timeout, path_ + " is locked by another program, or by a stream that is still open"};
      case SQLITE_READONLY:
        throw Error{ErrorKind::denied, path_ + ": " + said};
      case SQLITE_IOERR:
      case SQLITE_FULL:
        throw Error{ErrorKind::io_error, path_ + ": " + said};
      default:
        throw Error{
            said.starts_with("no such table") ? ErrorKind::not_found : ErrorKind::value_error,
            said + (said.starts_with("no such table") || said.starts_with("no such column") ? advice_for_missing_table
                                                                                            : "")};
    }
  }

  Statement prepare(const std::string& text) {
    sqlite3_stmt *made = nullptr, *second = nullptr;
    const char* rest = nullptr;
    if (sqlite3_prepare_v2(database_, text.c_str(), -1, &made, &rest) != SQLITE_OK) fail();
    Statement statement(made, sqlite3_finalize);
    if (!made || sqlite3_prepare_v2(database_, rest, -1, &second, nullptr) != SQLITE_OK || second)
      throw Error{ErrorKind::value_error, "pass exactly one statement in each call"};
    return statement;
  }

  // Returns whether there is a row.
  bool step(const Statement& statement) {
    const int status = sqlite3_step(statement.get());
    if (status != SQLITE_ROW && status != SQLITE_DONE) fail();
    return status == SQLITE_ROW;
  }

  std::vector<Column> columns_of(const Statement& statement) {
    std::vector<Column> columns(sqlite3_column_count(statement.get()));
    for (int i = 0; i < std::ssize(columns); ++i)
      columns[i] = {sqlite3_column_name(statement.get(), i),
                    kind_of_declared(sqlite3_column_decltype(statement.get(), i))};
    return columns;
  }

  std::string_view text_of(sqlite3_value* value) {
    const void* const bytes =
        sqlite3_value_type(value) == SQLITE_BLOB ? sqlite3_value_blob(value) : sqlite3_value_text(value);
    return {static_cast<const char*>(bytes), static_cast<std::size_t>(sqlite3_value_bytes(value))};
  }

  // Returns the size of its text.
  std::size_t add_value(sqlite3_value* value, Kind declared, formats::ColumnBuilder& to) {
    const int type = sqlite3_value_type(value);
    if (type == SQLITE_NULL) {
      to.add_row(data::ColumnKind::none);
    } else if (type == SQLITE_INTEGER && declared != Kind::boolean) {
      to.add_row(data::ColumnKind::integer).add(sqlite3_value_int64(value));
    } else if (type == SQLITE_FLOAT) {
      to.add_row(data::ColumnKind::real).add(sqlite3_value_double(value));
    } else {
      const std::string_view text = text_of(value);
      add_text_cell(text,
                    type == SQLITE_BLOB       ? Kind::bytes
                    : declared == Kind::bytes ? Kind::text
                                              : declared,
                    Kind::text, to);
      return text.size();
    }
    return 0;
  }

  // SQLite would store NaN as null, so that is written as text.
  int bind(sqlite3_stmt* statement, int place, Cell cell, Kind wanted) {
    if (cell.kind == Kind::null) return sqlite3_bind_null(statement, place);
    if (cell.kind == Kind::boolean) return sqlite3_bind_int64(statement, place, cell.text == "true");
    if (cell.kind == Kind::bytes)
      return sqlite3_bind_blob64(statement, place, cell.text.data(), cell.text.size(), SQLITE_STATIC);
    if (cell.kind == Kind::integer)
      return sqlite3_bind_int64(statement, place, whole_number<std::int64_t>(cell.text).value_or(0));
    const bool is_real =
        cell.kind == Kind::real ? wanted != Kind::decimal : cell.kind == Kind::decimal && wanted == Kind::real;
    if (const double number = is_real ? whole_number<double>(cell.text).value_or(NAN) : NAN; !std::isnan(number))
      return sqlite3_bind_double(statement, place, number);
    return sqlite3_bind_text64(statement, place, cell.text.data(), cell.text.size(), SQLITE_STATIC, SQLITE_UTF8);
  }

  const std::string path_;
  sqlite3* database_ = nullptr;
};

}  // namespace

std::unique_ptr<Connection> open_sqlite(const Request& request) { return std::make_unique<Sqlite>(request); }

}  // namespace m31::db
