// Connection: what m31-db needs of each system. All functions block, and throw Error.
#pragma once

#include <dlfcn.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/base/error_kind.h"
#include "kernel/data/column_names.h"
#include "kernel/formats/saving/database_cells.h"
#include "runtime/sidecars/plugins/db/request.h"

namespace m31::db {

using Cell = formats::DatabaseCell;
using Kind = formats::DatabaseKind;
using Strings = std::vector<std::string>;

struct Error {
  ErrorKind kind;
  std::string message;
};

struct Column {
  std::string name;
  Kind kind = Kind::text;  // In SQLite, it is null if only the values have types.
  Kind item = Kind::text;  // This is for a list.
};

// What a table has to offer to a save.
struct TableTraits {
  Strings key;
  std::string dependent;  // Deleting its rows would change this other table.
  bool has_transactions = true;
};

class ResultWriter;
struct ColumnValues;
struct SavePlan;
class SpooledRows;

class Connection {
 public:
  virtual ~Connection() = default;

  // Runs one statement, and returns the first column of its result.
  virtual Strings run(const std::string& statement) = 0;
  virtual std::vector<Column> describe(const std::string& query) = 0;     // REQUIRES: it returns no rows.
  virtual void read(const std::string& query, ResultWriter& result) = 0;  // The query cannot change anything.
  virtual std::string query_for_names() = 0;                              // It returns the columns of `db.columns`.

  virtual Strings schemas() = 0;
  virtual TableTraits traits_of(const std::string& schema, const std::string& table) = 0;
  virtual std::string type_for(const ColumnValues& values, bool is_key) = 0;
  // Does all of the save in one transaction, and returns the statement that makes it visible.
  virtual std::string prepare_save(const SavePlan& plan, SpooledRows& rows) = 0;

  // The result stops the running statement. It may be called on another thread, and outlive the connection.
  virtual std::function<void()> canceller() = 0;
};

std::unique_ptr<Connection> connect_to_postgres(const Request& request);
std::unique_ptr<Connection> connect_to_mysql(const Request& request);
std::unique_ptr<Connection> open_sqlite(const Request& request);

inline std::string quoted_name(std::string_view name) { return data::sql_quoted(name, '"'); }
inline std::string quoted_table(const std::string& schema, const std::string& table) {
  return (schema.empty() ? "" : quoted_name(schema) + ".") + quoted_name(table);
}

inline constexpr char advice_for_missing_table[] = "; `db.columns(address)` lists the tables and their columns";
inline constexpr char advice_for_change[] = "; `db.query` only reads, so use `db.run` or `db.save`";

// A client library is only loaded when an address needs it, so M31 works without the others.
class ClientLibrary {
 protected:
  ClientLibrary(const char* file, const std::string& package) : handle_(::dlopen(file, RTLD_NOW)) {
    if (!handle_)
      throw Error{ErrorKind::not_found, "the client library cannot be loaded (" + std::string(::dlerror()) +
                                            "); install it, as with `apt install " + package + "`"};
  }
  void* find_function(const char* name) const {
    void* const function = ::dlsym(handle_, name);
    if (!function) throw Error{ErrorKind::not_found, "the client library lacks " + std::string(name) + "; upgrade it"};
    return function;
  }

 private:
  void* const handle_;
};

// Declares a member that is called like the library's function of that name.
// NOLINTNEXTLINE(bugprone-macro-parentheses): the argument is a declarator.
#define M31_LOADED(name) decltype(&::name) name = reinterpret_cast<decltype(&::name)>(find_function(#name))

}  // namespace m31::db
