// Values as texts for everybody else: JSON, CSV (RFC 4180) and TSV. Writers only; the readers make values in a heap (kernel/words/natives_json.cc,
// natives_csv.cc).
//
//   JSON  None null; tuples and lists arrays, a Range the array of its ends; records and Maps whose keys are Strings, Ints or Bools objects; a value of a sum type
//         an object with "type", its constructor; Bytes in base64; a Duration as a program writes it, a time.Date or time.Time as ISO 8601 does. Ill-formed UTF-8 becomes U+FFFD.
//   CSV   one row for each element of a List (or entry of a Map), the names of the columns first (columns.h); LF ends a line. A cell that holds
//         the separator, a quote or a line end is quoted; what is no scalar is written as JSON.
//   TSV   the same with tabs, where tab, line ends and backslash are escaped (\t \n \r \\). A cell is only quoted if it begins with a quote, is empty
//         and alone in its row, or could be split into a formula.
// Both guard cells that a spreadsheet would evaluate (formula_guard.h).
#pragma once

#include <expected>
#include <string>

#include "kernel/data/columns.h"
#include "kernel/data/formula_guard.h"

namespace m31::data {

// Fails on what JSON cannot say: NaN and infinities, functions and handles, keys that are no scalars.
std::expected<std::string, std::string> to_json(const types::Type* type, const Datum& value);

enum class Table { csv, tsv };
// Appends the cells of a table to `text`.
struct CellWriter {
  Table form;
  FormulaGuard guard;
  std::string& text;

  char separator() const { return form == Table::csv ? ',' : '\t'; }
  void write_text(std::string_view cell);
  std::expected<void, std::string> write_cell(const types::Type* type, const Datum& value);
  void write_names(const std::vector<std::string>& names);
  void end_row(std::size_t begin);         // The row's first cell is at `begin`.
};

// What all rows of a table say of each, when a list is written in parts.
struct TableHead {
  Columns columns{true};                   // REQUIRES: has the names of all rows
  bool is_written = false;
  FormulaGuard guard = FormulaGuard::narrow;
};
std::expected<std::string, std::string> to_table(const types::Type* type, const Datum& value, Table form, FormulaGuard guard = FormulaGuard::narrow);
std::expected<std::string, std::string> to_table(const types::Type* type, const Datum& value, Table form, TableHead& head);

}  // namespace m31::data
