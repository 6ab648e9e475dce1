// SavePlan: what `db.save` is going to do, and the parts of its SQL that all systems share.
#pragma once

#include <string>
#include <vector>

#include "runtime/sidecars/plugins/db/connection.h"
#include "runtime/sidecars/plugins/db/spooled_rows.h"

namespace m31::db {

struct SavePlan {
  // Looks at the table, and refuses what can be refused without the rows. The arguments are those of a Request.
  SavePlan(Connection& connection, const Strings& arguments);
  void fit_to(Connection& connection, const SpooledRows& rows);

  // REQUIRES for the rest: fit_to.
  std::string column_list() const;
  std::string conflict_clause() const;  // It is for an upsert in PostgreSQL or SQLite.

  std::string table;  // It is quoted.
  bool is_new = false, replaces = false, upserts = false;
  Strings key;
  std::vector<Column> columns;  // After fit_to, there is one for each column of the rows.
  std::string definition;       // A new table has these columns and this key, in parentheses.
};

std::string listed_names(const Strings& names);  // They are quoted.

// Returns the cell as a column of that kind takes it, which is only a list if the column has arrays. Its text may be
// written into `room`. Throws Error.
Cell cell_for(Cell cell, Kind wanted, const std::string& column, std::string& room);

}  // namespace m31::db
