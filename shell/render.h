// A value as a person or a pipe reads it.
//   tsv    one row a line, cells separated by tabs; tab, newline, carriage return and backslash in
//          a string are written \t \n \r \\ ; composite cells in constructor form
//   m31    constructor form: evaluated, it gives an equal value
//   table  for a terminal: kernel/data/grid.h
// Rows are a list's items, a map's entries, or the value itself; their cells are what kernel/data/columns.h says.
#pragma once

#include "kernel/data/grid.h"
#include "shell/output.h"

namespace m31::shell {

void render_tsv(const types::Type* type, const data::Datum& value, Output& to);
// Of a stream, rows come one by one: its columns are kept between them, and a name that is new stands behind all others.
void render_tsv(const types::Type* type, const data::Datum& value, data::Columns& columns, Output& to, bool guards_formulas = false);
// Writes a list of strings as a stream of them is printed: unchanged, one on each line. For any other value it
// returns false and writes nothing.
bool render_lines(const types::Type* type, const data::Datum& value, Output& to);
void render_m31(const types::Type* type, const data::Datum& value, Output& to);

struct TableOptions {
  std::size_t width_columns = 80, height_rows = 24;
  std::size_t all_rows = 0;       // as in data::GridLimits
  data::TableSettings settings;
  bool color = false;
  bool at_prompt = false;         // a string shows as "text", a short list as [1, 2], a long one in part
};
void render_table(const types::Type* type, const data::Datum& value, const TableOptions& options, Output& to);

}  // namespace m31::shell
