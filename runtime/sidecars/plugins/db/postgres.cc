// PostgreSQL, through libpq. Rows travel in the text format of COPY, which costs a quarter of fetching them one by one.
#include <fmt/format.h>
#include <libpq-fe.h>

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <span>

#include "kernel/base/strings.h"
#include "runtime/sidecars/plugins/db/connection.h"
#include "runtime/sidecars/plugins/db/result_writer.h"
#include "runtime/sidecars/plugins/db/save_plan.h"
#include "runtime/sidecars/plugins/db/text_cells.h"

namespace m31::db {
namespace {

struct Libpq : ClientLibrary {
  Libpq() : ClientLibrary("libpq.so.5", "libpq5") {}
  M31_LOADED(PQcancel);
  M31_LOADED(PQclear);
  M31_LOADED(PQconnectdbParams);
  M31_LOADED(PQdescribePrepared);
  M31_LOADED(PQerrorMessage);
  M31_LOADED(PQexec);
  M31_LOADED(PQexecParams);
  M31_LOADED(PQfinish);
  M31_LOADED(PQfname);
  M31_LOADED(PQfreemem);
  M31_LOADED(PQftype);
  M31_LOADED(PQgetCancel);
  M31_LOADED(PQgetCopyData);
  M31_LOADED(PQgetResult);
  M31_LOADED(PQgetisnull);
  M31_LOADED(PQgetvalue);
  M31_LOADED(PQnfields);
  M31_LOADED(PQntuples);
  M31_LOADED(PQprepare);
  M31_LOADED(PQputCopyData);
  M31_LOADED(PQputCopyEnd);
  M31_LOADED(PQresultErrorField);
  M31_LOADED(PQresultStatus);
  M31_LOADED(PQsendQueryPrepared);
  M31_LOADED(PQsetNoticeProcessor);
  M31_LOADED(PQsetSingleRowMode);
  M31_LOADED(PQstatus);
};

// The numbers of the built-in types never change.
Kind kind_of_oid(Oid type) {
  constexpr std::pair<Oid, Kind> kinds[] = {{16, Kind::boolean},       {17, Kind::bytes},     {20, Kind::integer},
                                            {21, Kind::integer},       {23, Kind::integer},   {26, Kind::integer},
                                            {114, Kind::json},         {700, Kind::real},     {701, Kind::real},
                                            {1043, Kind::text},        {25, Kind::text},      {1082, Kind::date},
                                            {1083, Kind::time_of_day}, {1114, Kind::clock},   {1184, Kind::time},
                                            {1186, Kind::duration},    {1700, Kind::decimal}, {3802, Kind::json}};
  const auto* const found = std::ranges::find(kinds, type, &std::pair<Oid, Kind>::first);
  return found == std::end(kinds) ? Kind::null : found->second;
}

ErrorKind kind_of_state(std::string_view state) {
  if (state == "42P01" || state == "3F000") return ErrorKind::not_found;
  if (state == "42501") return ErrorKind::denied;
  if (state == "57014" || state == "55P03") return ErrorKind::timeout;
  if (state == "40001" || state == "40P01") return ErrorKind::conflict;
  return state.empty() || state.starts_with("08") || state.starts_with('5') ? ErrorKind::io_error
                                                                            : ErrorKind::value_error;
}

std::string on_one_line(std::string_view text) {
  std::string line;
  for (const char c : text)
    if (c != '\t' && !(c == ' ' && line.ends_with(' '))) line += c == '\n' ? ' ' : c;
  return std::string(without_blanks(line));
}

constexpr std::string_view copy_escapes = "bfnrtv", copy_escaped = "\b\f\n\r\t\v";

std::string_view without_copy_escapes(std::string_view text, std::string& room) {
  room.clear();
  for (std::size_t at = 0; at < text.size(); ++at) {
    const bool is_escape = text[at] == '\\' && at + 1 < text.size();
    at += is_escape ? 1 : 0;
    const std::size_t known = is_escape ? copy_escapes.find(text[at]) : std::string_view::npos;
    room += known == std::string_view::npos ? text[at] : copy_escaped[known];
  }
  return room;
}

void append_with_copy_escapes(std::string_view text, std::string& to) {
  if (std::ranges::none_of(text, [](unsigned char c) { return c <= '\r' || c == '\\'; })) return void(to += text);
  for (const char c : text) {
    const std::size_t known = copy_escaped.find(c);
    if (c == '\\' || known != std::string_view::npos) to += '\\';
    to += known == std::string_view::npos ? c : copy_escapes[known];
  }
}

// Appends the text that PostgreSQL reads as this value. REQUIRES: cell_for has converted it, and it is not null.
void append_value(Cell cell, Kind wanted, const Column& column, std::string& to) {
  if (cell.kind == Kind::list) {
    std::string room, text;
    to += '{';
    for (std::string_view items = cell.text; !items.empty(); to += items.empty() ? "" : ",") {
      Cell item = Cell::take(items);
      if (item.kind != Kind::list || column.item == Kind::json) item = cell_for(item, column.item, column.name, room);
      if (item.kind == Kind::null || item.kind == Kind::list) {
        item.kind == Kind::null ? void(to += "NULL") : append_value(item, wanted, column, to);
        continue;
      }
      append_value(item, column.item, column, text.erase());
      to += '"';
      for (const char c : text) to.append(c == '"' || c == '\\', '\\') += c;
      to += '"';
    }
    to += '}';
  } else if (cell.kind == Kind::bytes || wanted == Kind::bytes) {
    if (wanted != Kind::bytes)
      throw Error{ErrorKind::value_error, "the column `" + column.name + "` cannot hold Bytes; use `text` or `hex`"};
    (to += "\\x") += hexadecimal({reinterpret_cast<const unsigned char*>(cell.text.data()), cell.text.size()});
  } else if (cell.kind == Kind::boolean) {
    to += cell.text == "true" ? '1' : '0';
  } else {
    to += cell.text;
    const bool is_moment = cell.kind >= Kind::date && cell.kind <= Kind::time && is_ascii_digit(cell.text.back());
    if (wanted == Kind::time && is_moment) to += cell.kind == Kind::date ? " 00:00+00" : "+00";
  }
}

void add_value(std::string_view text, const Column& column, formats::ColumnBuilder& to) {
  column.kind == Kind::bytes ? add_escaped_bytes(text, to) : add_text_cell(text, column.kind, column.item, to);
}

class Postgres final : public Connection, private Libpq {
 public:
  explicit Postgres(const Request& request) {
    const runtime::DatabaseAddress& address = request.address;
    ::setenv("PGCONNECT_TIMEOUT", "10", 0);
    if (!request.has_credentials) ::setenv("HOME", "/nonexistent", 1);
    // A later value overrides an earlier one, and empty values are ignored.
    std::vector<runtime::DatabaseAddress::Option> options = {{"fallback_application_name", "m31"},
                                                             {"keepalives_idle", "30"},
                                                             {"keepalives_interval", "10"},
                                                             {"host", address.hosts},
                                                             {"port", address.ports},
                                                             {"dbname", address.name},
                                                             {"user", address.user},
                                                             {"password", address.password}};
    options.append_range(address.options);
    options.push_back({"client_encoding", "UTF8"});
    std::vector<const char*> names(options.size() + 1), values(options.size() + 1);
    for (std::size_t i = 0; i < options.size(); ++i) {
      names[i] = options[i].name.c_str();
      values[i] = options[i].value.c_str();
    }
    connection_ = PQconnectdbParams(names.data(), values.data(), 0);
    if (PQstatus(connection_) != CONNECTION_OK) refuse_connection(address);
    PQsetNoticeProcessor(
        connection_, [](void*, const char*) {}, nullptr);
    checked(PQexec(connection_,
                   "set standard_conforming_strings = on; set datestyle = iso; set intervalstyle = postgres; "
                   "set extra_float_digits = 3; set bytea_output = hex"));
  }
  ~Postgres() override { PQfinish(connection_); }

  Strings run(const std::string& statement) override {
    const Result result =
        checked(PQexecParams(connection_, statement.c_str(), 0, nullptr, nullptr, nullptr, nullptr, 0));
    Strings values(PQnfields(result.get()) > 0 ? PQntuples(result.get()) : 0);
    for (int row = 0; std::string & value : values) value = PQgetvalue(result.get(), row++, 0);
    return values;
  }

  std::vector<Column> describe(const std::string& query) override {
    checked(PQprepare(connection_, "", query.c_str(), 0, nullptr));
    const Result described = checked(PQdescribePrepared(connection_, ""));
    std::vector<Column> columns(PQnfields(described.get()));
    for (int i = 0; Column & column : columns) {
      column = column_of_type(PQftype(described.get(), i));
      column.name = PQfname(described.get(), i++);
    }
    return columns;
  }

  void read(const std::string& query, ResultWriter& result) override {
    run("begin read only");
    result.begin(describe(query));  // This also proves that it is one whole statement.
    run("savepoint before_copy");
    const std::string copy = "copy (" + query.substr(0, query.find_last_not_of("; \t\r\n") + 1) + "\n) to stdout";
    const Result prepared(PQprepare(connection_, "", copy.c_str(), 0, nullptr), PQclear);
    const bool can_copy = PQresultStatus(prepared.get()) == PGRES_COMMAND_OK && !result.columns().empty();
    if (!can_copy) {  // It is a statement such as EXPLAIN.
      run("rollback to before_copy");
      checked(PQprepare(connection_, "", query.c_str(), 0, nullptr));
    }
    if (!PQsendQueryPrepared(connection_, "", 0, nullptr, nullptr, nullptr, 0)) checked(nullptr);
    if (!can_copy) PQsetSingleRowMode(connection_);
    while (PGresult* const next = PQgetResult(connection_)) {
      const Result part = checked(next);
      if (PQresultStatus(next) == PGRES_COPY_OUT) read_copied_rows(result);
      if (PQresultStatus(next) == PGRES_SINGLE_TUPLE) read_single_row(next, result);
    }
  }

  std::string query_for_names() override {
    return R"(select nspname as schema, relname as "table", attname as "column", format_type(atttypid, atttypmod) as type
              from pg_class c join pg_namespace n on n.oid = relnamespace join pg_attribute on attrelid = c.oid
              where relkind in ('r', 'p', 'v', 'm', 'f') and attnum > 0 and not attisdropped
                and nspname !~ '^pg_' and nspname <> 'information_schema' order by 1, 2, attnum)";
  }

  Strings schemas() override { return run("select nspname from pg_namespace"); }

  TableTraits traits_of(const std::string& schema, const std::string& table) override {
    const std::string oid = data::sql_quoted(quoted_table(schema, table), '\'') + "::regclass";
    return {
        run("select attname from pg_constraint join pg_attribute on attrelid = conrelid and attnum = any(conkey) "
            "where contype = 'p' and conrelid = " +
            oid),
        listed(run("select distinct conrelid::regclass::text from pg_constraint where confdeltype in ('c', 'n', 'd') "
                   "and conrelid <> confrelid and confrelid = " +
                   oid))};
  }

  std::string type_for(const ColumnValues& values, bool) override {
    constexpr std::string_view types[] = {"text",     "text",  "boolean",   "bigint",      "numeric",
                                          "numeric",  "date",  "timestamp", "timestamptz", "time",
                                          "interval", "bytea", "text",      "jsonb",       "jsonb"};
    const bool is_array = values.kind == Kind::list && values.item > Kind::missing && values.item <= Kind::text;
    const Kind kind = is_array ? values.item : values.kind;
    const bool is_binary = kind == Kind::real && values.has_binary && !values.has_long;
    return std::string(is_binary ? "float8" : types[std::to_underlying(kind)]) + (is_array ? "[]" : "");
  }

  std::string prepare_save(const SavePlan& plan, SpooledRows& rows) override {
    run("begin");
    if (plan.is_new) run("create table " + plan.table + plan.definition);
    if (plan.replaces && !plan.is_new) {
      run("lock " + plan.table + " in exclusive mode");  // Two saves would otherwise leave the rows of both.
      run("delete from " + plan.table);
    }
    if (rows.is_empty()) return "commit";
    const std::string list = plan.column_list(), selected = list + " from " + plan.table + " limit 0";
    const std::vector<Column> columns = describe("select " + selected);
    if (plan.upserts) {
      run("create temporary table m31_rows as select " + selected);
      run("alter table m31_rows add m31_number bigserial");
    }
    write_copied_rows("copy " + (plan.upserts ? "m31_rows" : plan.table) + " (" + list + ") from stdin", columns, rows);
    // If several rows have the same key, only the last is saved.
    if (plan.upserts)
      run(
          fmt::format("insert into {0} ({1}) overriding system value select distinct on ({2}) {1} from m31_rows "
                      "order by {2}, m31_number desc{3}",
                      plan.table, list, listed_names(plan.key), plan.conflict_clause()));
    return "commit";
  }

  std::function<void()> canceller() override {
    return [cancel = PQcancel, key = PQgetCancel(connection_)] {
      char error[256];
      cancel(key, error, sizeof error);
    };
  }

 private:
  using Result = std::unique_ptr<PGresult, void (*)(PGresult*)>;

  // libpq has no codes for these failures.
  [[noreturn]] void refuse_connection(const runtime::DatabaseAddress& address) {
    const std::string said = on_one_line(PQerrorMessage(connection_)), start = "cannot connect to " + address.shown();
    const std::size_t fatal = said.find("FATAL: ");
    const std::string cause =
        fatal == std::string::npos ? said : said.substr(fatal + 7, said.find(" connection to", fatal) - fatal - 7);
    if (said.contains("password"))
      throw Error{ErrorKind::denied, start + ": " + cause +
                                         "; check the user, and put the password into ~/.pgpass or "
                                         "PGPASSWORD, or pass `password: sys.secretAsk(..)`"};
    throw Error{said.contains("does not exist") && fatal != std::string::npos ? ErrorKind::not_found
                : said.contains("pg_hba") || said.contains("authentication")  ? ErrorKind::denied
                                                                              : ErrorKind::io_error,
                start + ": " + cause + (cause.ends_with('?') ? "" : "; check the address")};
  }

  Result checked(PGresult* made) {
    Result result(made, PQclear);
    const ExecStatusType status = PQresultStatus(made);
    if (status != PGRES_FATAL_ERROR && status != PGRES_BAD_RESPONSE) return result;
    const auto field = [&](int code) {
      const char* const text = PQresultErrorField(made, code);
      return on_one_line(text ? text : "");
    };
    const std::string state = field(PG_DIAG_SQLSTATE);
    if (state.empty())
      throw Error{ErrorKind::io_error, "the connection was lost: " + on_one_line(PQerrorMessage(connection_))};
    std::string message = field(PG_DIAG_MESSAGE_PRIMARY);
    for (const unsigned char code : {PG_DIAG_MESSAGE_DETAIL, PG_DIAG_MESSAGE_HINT, PG_DIAG_CONTEXT})
      if (const std::string more = field(code); !more.empty()) message += " (" + more + ")";
    if (state == "42P01" || (state == "42703" && field(PG_DIAG_MESSAGE_HINT).empty()))
      message += advice_for_missing_table;
    throw Error{kind_of_state(state), message + (state == "25006" ? advice_for_change : "")};
  }

  Column column_of_type(Oid type) {
    if (const Kind kind = kind_of_oid(type); kind != Kind::null) return {.kind = kind};
    const Strings item =
        run(fmt::format("select coalesce(nullif(item.typbasetype, 0), item.oid) from pg_type item where typarray = {} "
                        "and typdelim = ','",
                        type));
    if (item.empty()) return {};
    const Kind kind = kind_of_oid(whole_number<Oid>(item[0]).value_or(0));
    return {.kind = Kind::list, .item = kind == Kind::null ? Kind::text : kind};
  }

  void read_single_row(const PGresult* row, ResultWriter& result) {
    std::size_t size_bytes = 0;
    for (int i = 0; i < std::ssize(result.columns()); ++i) {
      const std::string_view text = PQgetvalue(row, 0, i);
      size_bytes += text.size();
      if (formats::ColumnBuilder* const cells = result.cells_of(i))
        PQgetisnull(row, 0, i) ? void(cells->add_row(data::ColumnKind::none))
                               : add_value(text, result.columns()[i], *cells);
    }
    result.end_row(size_bytes);
  }

  // The result that follows says whether the rows were complete.
  void read_copied_rows(ResultWriter& result) {
    std::string room;
    char* row = nullptr;
    int size = 0;
    for (; (size = PQgetCopyData(connection_, &row, 0)) > 0; PQfreemem(row)) {
      std::string_view rest(row, size - 1);
      const bool has_escapes = rest.contains('\\');
      for (std::size_t i = 0; i < result.columns().size(); ++i) {
        const std::string_view text = take_part(rest, '\t');
        formats::ColumnBuilder* const cells = result.cells_of(i);
        if (!cells) continue;
        if (has_escapes && text == "\\N")
          cells->add_row(data::ColumnKind::none);
        else
          add_value(has_escapes && text.contains('\\') ? without_copy_escapes(text, room) : text, result.columns()[i],
                    *cells);
      }
      result.end_row(size);
    }
    if (size != -1) checked(nullptr);
  }

  void write_copied_rows(const std::string& copy, const std::vector<Column>& columns, SpooledRows& rows) {
    constexpr std::size_t sent_bytes = std::size_t{64} << 10;
    checked(PQexec(connection_, copy.c_str()));
    std::string text, room, value;
    for (bool has_more = true; has_more; text.clear()) {
      for (std::span<const Cell> row; text.size() < sent_bytes && (has_more = !(row = rows.next_row()).empty());) {
        for (std::size_t i = 0; i < row.size(); text += ++i < row.size() ? '\t' : '\n') {
          const Cell cell = cell_for(row[i], columns[i].kind, columns[i].name, room);
          if (cell.kind == Kind::null) {
            text += "\\N";
            continue;
          }
          append_value(cell, columns[i].kind, columns[i], value.erase());
          append_with_copy_escapes(value, text);
        }
      }
      if (PQputCopyData(connection_, text.data(), static_cast<int>(text.size())) != 1) checked(nullptr);
    }
    if (PQputCopyEnd(connection_, nullptr) != 1) checked(nullptr);
    while (PGresult* const next = PQgetResult(connection_)) checked(next);
  }

  PGconn* connection_ = nullptr;
};

}  // namespace

std::unique_ptr<Connection> connect_to_postgres(const Request& request) { return std::make_unique<Postgres>(request); }

}  // namespace m31::db
