// Workbooks and SQL. Tables come and go packed (kernel/data/packed_table.h); several as a sized name and a sized table
// each.
#pragma once

#include "kernel/data/packed_table.h"
#include "runtime/sidecars/parse/payload.h"

namespace m31::runtime {

// `which` has the numbers of SheetOptions, each followed by a blank, and then the name of the sheet or nothing.
ParseResult read_xlsx(std::string_view which, std::string_view book, std::uint64_t entries_max, Payload& table);
// Needs temporary files.
ParseResult write_xlsx(std::string_view tables, Payload& book);
// The last table is the query (share/m31/workbooks_and_sql.m31). `where` is the local time zone, a line end, and the
// path of a database, which is only read. Both may be empty.
ParseResult run_sql(std::string_view where, std::string_view tables, Payload& table);

inline std::unexpected<Refusal> refused(std::string message) {
  return std::unexpected(Refusal{ParseVerdict::bad_data, std::move(message)});
}

}  // namespace m31::runtime
