// MySQL and MariaDB, through MariaDB's client library.
#include <errmsg.h>
#include <fmt/format.h>
#include <mysql.h>
#include <mysqld_error.h>

#include <algorithm>
#include <memory>
#include <span>

#include "kernel/base/strings.h"
#include "runtime/sidecars/plugins/db/connection.h"
#include "runtime/sidecars/plugins/db/result_writer.h"
#include "runtime/sidecars/plugins/db/save_plan.h"
#include "runtime/sidecars/plugins/db/text_cells.h"

namespace m31::db {
namespace {

struct Libmariadb : ClientLibrary {
  Libmariadb() : ClientLibrary("libmariadb.so.3", "libmariadb3") {}
  M31_LOADED(mariadb_field_attr);
  M31_LOADED(mysql_close);
  M31_LOADED(mysql_errno);
  M31_LOADED(mysql_error);
  M31_LOADED(mysql_fetch_fields);
  M31_LOADED(mysql_fetch_lengths);
  M31_LOADED(mysql_fetch_row);
  M31_LOADED(mysql_free_result);
  M31_LOADED(mysql_get_server_info);
  M31_LOADED(mysql_get_ssl_cipher);
  M31_LOADED(mysql_init);
  M31_LOADED(mysql_num_fields);
  M31_LOADED(mysql_options);
  M31_LOADED(mysql_real_connect);
  M31_LOADED(mysql_real_query);
  M31_LOADED(mysql_set_character_set);
  M31_LOADED(mysql_set_local_infile_handler);
  M31_LOADED(mysql_thread_id);
  M31_LOADED(mysql_use_result);
};

ErrorKind kind_of_errno(unsigned number) {
  switch (number) {
    case ER_NO_SUCH_TABLE:
    case ER_BAD_DB_ERROR:
      return ErrorKind::not_found;
    case ER_ACCESS_DENIED_ERROR:
    case ER_ACCESS_DENIED_NO_PASSWORD_ERROR:
    case ER_DBACCESS_DENIED_ERROR:
    case ER_TABLEACCESS_DENIED_ERROR:
    case ER_COLUMNACCESS_DENIED_ERROR:
      return ErrorKind::denied;
    case ER_LOCK_WAIT_TIMEOUT:
    case ER_STATEMENT_TIMEOUT:
      return ErrorKind::timeout;
    case ER_LOCK_DEADLOCK:
      return ErrorKind::conflict;
    case ER_CONNECTION_KILLED:
    case ER_QUERY_INTERRUPTED:
    case ER_SERVER_SHUTDOWN:
      return ErrorKind::io_error;
    default:
      return number >= CR_MIN_ERROR && number <= CR_MAX_ERROR ? ErrorKind::io_error : ErrorKind::value_error;
  }
}

// REQUIRES: the connection has UTF-8, and escapes with backslashes.
void append_mysql_string(std::string_view text, std::string& to) {
  to += '\'';
  for (const char c : text) c == '\0' ? to += "\\0" : to.append(c == '\'' || c == '\\', '\\') += c;
  to += '\'';
}

void append_mysql_value(Cell cell, const Column& column, std::string& to) {
  if (cell.kind == Kind::real && !is_ascii_digit(cell.text.back()))
    throw Error{ErrorKind::value_error, fmt::format("MySQL cannot hold the {} in the column `{}`; replace it with None",
                                                    cell.text, column.name)};
  if (cell.kind == Kind::null)
    to += "null";
  else if (cell.kind <= Kind::real)
    to += cell.text;
  else if (cell.kind == Kind::bytes)
    to += "x'" + hexadecimal({reinterpret_cast<const unsigned char*>(cell.text.data()), cell.text.size()}) + "'";
  else
    append_mysql_string(cell.text, to);
}

class Mysql final : public Connection, private Libmariadb {
 public:
  explicit Mysql(const Request& request) : request_(request), connection_(mysql_init(nullptr)) {
    const runtime::DatabaseAddress& address = request.address;
    const std::string tls = set_options();
    const auto or_null = [](const std::string& text) { return text.empty() ? nullptr : text.c_str(); };
    const unsigned port = whole_number<unsigned>(address.ports).value_or(0);
    if (!mysql_real_connect(connection_, or_null(address.hosts), or_null(address.user), or_null(address.password),
                            or_null(address.name), port, nullptr, 0)) {
      const ErrorKind kind = kind_of_errno(mysql_errno(connection_));
      throw Error{kind,
                  fmt::format("cannot connect to {}: {}; {}", address.shown(), mysql_error(connection_),
                              kind != ErrorKind::denied ? "check the address"
                                                        : "check the user, and put the password into ~/.my.cnf or "
                                                          "MYSQL_PWD, or pass `password: sys.secretAsk(..)`")};
    }
    if (tls != "disable" && tls != "prefer" && !mysql_get_ssl_cipher(connection_))
      throw Error{ErrorKind::io_error, address.shown() + " does not offer TLS, which `sslmode` requires"};
    if (mysql_set_character_set(connection_, "utf8mb4") != 0) fail();
    // By default, the server gives up on a reader that pauses for a minute.
    run("set time_zone = '+00:00', net_write_timeout = 31536000, "
        "sql_mode = concat_ws(',', nullif(replace(@@sql_mode, 'NO_BACKSLASH_ESCAPES', 'ANSI_QUOTES'), ''), "
        "'ANSI_QUOTES')");
  }
  ~Mysql() override { mysql_close(connection_); }

  Strings run(const std::string& statement) override {
    Strings values;
    MYSQL_RES* const rows = start(statement);
    for (MYSQL_ROW row = nullptr; rows && (row = mysql_fetch_row(rows));) values.emplace_back(row[0] ? row[0] : "");
    finish(rows);
    return values;
  }

  std::vector<Column> describe(const std::string& query) override {
    MYSQL_RES* const rows = start(query);
    std::vector<Column> columns = columns_of(rows);
    finish(rows);
    return columns;
  }

  void read(const std::string& query, ResultWriter& result) override {
    run("set session transaction read only");  // Unlike a single transaction, this also stops CREATE and DROP.
    MYSQL_RES* const rows = start(query);
    result.begin(columns_of(rows));
    for (MYSQL_ROW row = nullptr; rows && (row = mysql_fetch_row(rows));) {
      const unsigned long* const sizes = mysql_fetch_lengths(rows);
      const MYSQL_FIELD* const fields = mysql_fetch_fields(rows);
      std::size_t size_bytes = 0;
      for (std::size_t i = 0; i < result.columns().size(); size_bytes += sizes[i++]) {
        formats::ColumnBuilder* const cells = result.cells_of(i);
        if (!cells) continue;
        if (!row[i])
          cells->add_row(data::ColumnKind::none);
        else if (fields[i].type == MYSQL_TYPE_BIT)
          add_text_cell(number_of_bits({row[i], sizes[i]}), result.columns()[i].kind, Kind::text, *cells);
        else
          add_text_cell({row[i], sizes[i]}, result.columns()[i].kind, Kind::text, *cells);
      }
      result.end_row(size_bytes);
    }
    finish(rows);
  }

  std::string query_for_names() override {
    return R"(select table_schema as "schema", table_name as "table", column_name as "column",
                     cast(column_type as char) as type from information_schema.columns
              where table_schema = coalesce(database(), table_schema) order by 1, 2, ordinal_position)";
  }

  Strings schemas() override { return run("select schema_name from information_schema.schemata"); }

  TableTraits traits_of(const std::string& schema, const std::string& table) override {
    std::string place = schema.empty() ? "database()" : "", name;
    if (!schema.empty()) append_mysql_string(schema, place);
    append_mysql_string(table, name);
    const auto find = [&](fmt::format_string<std::string&, std::string&> query) {
      return run(fmt::format(query, place, name));
    };
    return {
        find("select column_name from information_schema.key_column_usage where constraint_name = 'PRIMARY' "
             "and table_schema = {} and table_name = {}"),
        listed(find("select distinct table_name from information_schema.referential_constraints where delete_rule in "
                    "('CASCADE', 'SET NULL') and unique_constraint_schema = {0} and referenced_table_name = {1} "
                    "and table_name <> {1}")),
        find("select 1 from information_schema.tables join information_schema.engines using (engine) "
             "where transactions = 'NO' and table_schema = {} and table_name = {}")
            .empty()};
  }

  std::string type_for(const ColumnValues& values, bool is_key) override {
    constexpr std::size_t digits_max = 65, scale_max = 30;
    constexpr std::string_view types[] = {"longtext", "longtext", "boolean",     "bigint",      "longtext",
                                          "double",   "date",     "datetime(6)", "datetime(6)", "time(6)",
                                          "time(6)",  "longblob", "longtext",    "json",        "json"};
    std::string_view type = types[std::to_underlying(values.kind)];
    if (values.kind == Kind::decimal || (values.kind == Kind::real && values.has_long)) {
      const bool fits =
          !values.has_binary && values.scale <= scale_max && values.whole_digits + values.scale <= digits_max;
      if (fits) return fmt::format("decimal({}, {})", digits_max, values.scale);
      type = "longtext";
    }
    if (!is_key || !type.starts_with("long")) return std::string(type);
    if (type == "longblob") return "varbinary(255)";
    // The usual collations take "a", "A" and "a " for the same key.
    const bool is_mariadb = std::string_view(mysql_get_server_info(connection_)).contains("MariaDB");
    return std::string("varchar(255) collate ") + (is_mariadb ? "utf8mb4_nopad_bin" : "utf8mb4_0900_bin");
  }

  // CREATE TABLE commits, so a new table is filled from a temporary one by that statement itself.
  std::string prepare_save(const SavePlan& plan, SpooledRows& rows) override {
    run("set sql_mode = 'ANSI_QUOTES,STRICT_ALL_TABLES,NO_AUTO_VALUE_ON_ZERO,NO_ENGINE_SUBSTITUTION'");
    const std::string target = plan.is_new ? "m31_rows" : plan.table;
    const std::string definition = plan.definition + " engine InnoDB character set utf8mb4";
    if (plan.is_new) run("create temporary table m31_rows" + definition);
    run("start transaction");
    if (plan.replaces) run("delete from " + target);
    if (!rows.is_empty()) insert(plan, target, rows);
    return plan.is_new ? "create table " + plan.table + definition + " select * from m31_rows" : "commit";
  }

  std::function<void()> canceller() override {
    return [request = request_, id = mysql_thread_id(connection_)] { Mysql(request).run(fmt::format("kill {}", id)); };
  }

 private:
  // Returns the sslmode, whose names are those of PostgreSQL.
  std::string set_options() {
    constexpr std::pair<std::string_view, mysql_option> files[] = {{"socket", MARIADB_OPT_UNIXSOCKET},
                                                                   {"sslcert", MYSQL_OPT_SSL_CERT},
                                                                   {"sslkey", MYSQL_OPT_SSL_KEY},
                                                                   {"sslrootcert", MYSQL_OPT_SSL_CA}};
    constexpr std::string_view modes[] = {"disable", "prefer", "require", "verify-full"};
    std::string tls = "prefer";
    unsigned timeout_s = 10;
    for (const auto& [name, value] : request_.address.options) {
      const auto* const file = std::ranges::find(files, name, [](const auto& each) { return each.first; });
      if (file != std::end(files))
        mysql_options(connection_, file->second, value.c_str());
      else if (name == "sslmode" && std::ranges::contains(modes, value))
        tls = value;
      else if (name == "connect_timeout" && whole_number<unsigned>(value))
        timeout_s = whole_number<unsigned>(value).value_or(0);
      else if (name != "charset")
        throw Error{ErrorKind::value_error, "MySQL cannot use the option `" + name +
                                                "` like this; it takes socket, "
                                                "connect_timeout, sslcert, sslkey, sslrootcert, and an sslmode of " +
                                                listed(modes)};
    }
    const my_bool uses_tls = tls != "disable", verifies = tls == "verify-full";
    const unsigned no = 0, tcp = MYSQL_PROTOCOL_TCP;
    // For "localhost", the library would ignore the port, and use the socket of perhaps another server.
    if (!request_.address.ports.empty()) mysql_options(connection_, MYSQL_OPT_PROTOCOL, &tcp);
    mysql_options(connection_, MYSQL_OPT_SSL_ENFORCE, &uses_tls);
    mysql_options(connection_, MYSQL_OPT_SSL_VERIFY_SERVER_CERT, &verifies);
    mysql_options(connection_, MYSQL_OPT_CONNECT_TIMEOUT, &timeout_s);
    if (request_.has_credentials) mysql_options(connection_, MYSQL_READ_DEFAULT_GROUP, "client");
    // With LOCAL INFILE, a server could ask for any file. An option file could turn it on again, so it is refused too.
    mysql_options(connection_, MYSQL_OPT_LOCAL_INFILE, &no);
    mysql_set_local_infile_handler(
        connection_, [](void**, const char*, void*) { return 1; }, [](void*, char*, unsigned) { return -1; },
        [](void*) {},
        [](void*, char* message, unsigned size) {
          *fmt::format_to_n(message, size - 1, "M31 does not send local files").out = '\0';
          return CR_UNKNOWN_ERROR;
        },
        nullptr);
    return tls;
  }

  [[noreturn]] void fail() {
    const unsigned number = mysql_errno(connection_);
    const bool is_unknown_name = number == ER_NO_SUCH_TABLE || number == ER_BAD_FIELD_ERROR;
    throw Error{
        kind_of_errno(number),
        mysql_error(connection_) + std::string(is_unknown_name ? advice_for_missing_table
                                               : number == ER_CANT_EXECUTE_IN_READ_ONLY_TRANSACTION ? advice_for_change
                                                                                                    : "")};
  }

  // Returns null if the statement has no rows. After an error they are not freed, which would read all of them.
  MYSQL_RES* start(const std::string& statement) {
    if (mysql_real_query(connection_, statement.data(), statement.size()) != 0) fail();
    return mysql_use_result(connection_);
  }

  // A lost connection looks like the end of the rows.
  void finish(MYSQL_RES* rows) {
    if (mysql_errno(connection_) != 0) fail();
    mysql_free_result(rows);
  }

  static std::string number_of_bits(std::string_view bytes) {
    return std::to_string(
        std::ranges::fold_left(bytes, 0UL, [](auto all, unsigned char byte) { return all << 8 | byte; }));
  }

  Kind kind_of_field(const MYSQL_FIELD& field) {
    constexpr unsigned binary_charset = 63;
    switch (field.type) {
      case MYSQL_TYPE_TINY:
      case MYSQL_TYPE_BIT:
        return field.length == 1 && field.org_table_length > 0 ? Kind::boolean : Kind::integer;
      case MYSQL_TYPE_SHORT:
      case MYSQL_TYPE_INT24:
      case MYSQL_TYPE_LONG:
      case MYSQL_TYPE_LONGLONG:
      case MYSQL_TYPE_YEAR:
        return Kind::integer;
      case MYSQL_TYPE_DECIMAL:
      case MYSQL_TYPE_NEWDECIMAL:
        return Kind::decimal;
      case MYSQL_TYPE_FLOAT:
      case MYSQL_TYPE_DOUBLE:
        return Kind::real;
      case MYSQL_TYPE_DATE:
        return Kind::date;
      case MYSQL_TYPE_DATETIME:
        return Kind::clock;
      case MYSQL_TYPE_TIMESTAMP:
        return Kind::time;
      case MYSQL_TYPE_TIME:
        return Kind::time_of_day;
      case MYSQL_TYPE_JSON:
        return Kind::json;
      default:
        MARIADB_CONST_STRING format{};
        mariadb_field_attr(&format, &field, MARIADB_FIELD_ATTR_FORMAT_NAME);
        if (std::string_view(format.str, format.length) == "json") return Kind::json;
        return field.charsetnr == binary_charset ? Kind::bytes : Kind::text;
    }
  }

  std::vector<Column> columns_of(MYSQL_RES* rows) {
    std::vector<Column> columns;
    if (!rows) return columns;
    for (const MYSQL_FIELD& field : std::span(mysql_fetch_fields(rows), mysql_num_fields(rows)))
      columns.push_back({field.name, kind_of_field(field)});
    return columns;
  }

  // MySQL also updates a row that only shares another unique key. Setting its primary key to null refuses that.
  static std::string duplicate_clause(const SavePlan& plan) {
    Strings changes;
    for (const Column& column : plan.columns)
      changes.push_back(std::ranges::contains(plan.key, column.name)
                            ? fmt::format("{0} = if({0} = values({0}), {0}, null)", quoted_name(column.name))
                            : fmt::format("{0} = values({0})", quoted_name(column.name)));
    return " on duplicate key update " + listed(changes);
  }

  void insert(const SavePlan& plan, const std::string& target, SpooledRows& rows) try {
    constexpr std::size_t statement_bytes = std::size_t{512} << 10;
    const std::vector<Column> columns = describe("select " + plan.column_list() + " from " + target + " limit 0");
    const std::string start = "insert into " + target + " (" + plan.column_list() + ") values ";
    const std::string end = plan.upserts ? duplicate_clause(plan) : "";
    std::string values, room;
    for (std::span<const Cell> row = rows.next_row(); !row.empty(); values.clear()) {
      for (; !row.empty() && values.size() < statement_bytes; row = rows.next_row()) {
        values += values.empty() ? "(" : ",(";
        for (std::size_t i = 0; i < row.size(); values += ++i < row.size() ? ',' : ')')
          append_mysql_value(cell_for(row[i], columns[i].kind, columns[i].name, room), columns[i], values);
      }
      run(fmt::format("{}{}{}", start, values, end));
    }
  } catch (Error& error) {
    if (plan.upserts && mysql_errno(connection_) == ER_BAD_NULL_ERROR)
      error.message += ", or a row has the same value as another one in a unique column";
    throw;
  }

  const Request request_;
  MYSQL* const connection_;
};

}  // namespace

std::unique_ptr<Connection> connect_to_mysql(const Request& request) { return std::make_unique<Mysql>(request); }

}  // namespace m31::db
