// SqlTables: packed tables inside an SQLite database, and the way back for the cells of a result. SQLite has fewer
// types than we do, so what a value was is recovered from the declared type of its column.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "runtime/sidecars/parse/sql_time.h"
#include "runtime/sidecars/parse/tables.h"

struct sqlite3;
struct sqlite3_stmt;

namespace m31::runtime {

using Statement = std::unique_ptr<sqlite3_stmt, int (*)(sqlite3_stmt*)>;
Statement prepare(sqlite3* database, const char* text, const char** rest = nullptr);
int bind_cell(sqlite3_stmt* statement, int place, const data::PackedCell& cell);

class SqlTables {
 public:
  SqlTables(sqlite3* database, std::vector<std::string>& warnings) : database_(database), warnings_(warnings) {}

  // Each table is a name and its cells, which must outlive this object.
  ParseResult load(const std::vector<std::pair<std::string_view, std::string_view>>& tables);
  // A table without rows may not know its columns. This gives one of them the column that a query lacks, such as "t.a".
  bool add_column(std::string_view wanted, std::size_t attempt);
  // Runs the query to its end and writes its names and rows.
  ParseResult write_result(sqlite3_stmt* query, Payload& table) const;

 private:
  using Kind = data::PackedCell::Kind;
  std::string declaration(std::string_view cells);
  std::string_view stored_text_of(const data::PackedCell& moment);
  bool insert(std::string_view name, std::string_view cells);
  void restore_computed_moments(std::vector<unsigned> kinds, std::size_t begin, std::string& bytes) const;

  sqlite3* const database_;
  std::vector<std::string>& warnings_;
  std::unordered_map<std::string, std::string> own_names_;  // of the columns that SQL knows by another name
  std::map<std::string, data::PackedCell, std::less<>>
      moments_;                           // The dates and times that went in, by their stored texts.
  std::vector<std::string> open_tables_;  // whose columns are not known
  TimeSpellings times_;
};

}  // namespace m31::runtime
