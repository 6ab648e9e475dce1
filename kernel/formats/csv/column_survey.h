// What the columns of a table hold, as far as its text has arrived. How a cell is read depends on the others: beside a
// code (01001) numbers are strings, beside other strings they are labels, and 13/02/2025 settles the order of
// 01/02/2025.
#pragma once

#include <algorithm>
#include <span>
#include <string_view>

#include "kernel/data/moment_spelling.h"
#include "kernel/formats/csv/table_cells.h"
#include "kernel/words/streams/row_shape.h"

namespace m31::words {

struct ColumnSurvey {
  const Column* column = nullptr;  // It is null if the column is not read.
  bool has_codes = false, has_numbers = false, has_strings = false;
  bool wants_holds = false;  // Finding dates takes time, so `holds` is only kept up on request.
  Column::Holds holds = Column::Holds::nothing;
  data::DayOrderVote days;
  // `typed` only warns of dates, and stops looking for them if a column begins with about a hundred other values.
  static constexpr std::size_t undated_cells_enough = 128;
  bool counts_undated = false;
  std::size_t undated_cells = 0;  // So many values come before the first that may be a date.
};

// Returns what a column holds that has both.
inline Column::Holds together(Column::Holds a, Column::Holds b) {
  if (a == Column::Holds::nothing || b == Column::Holds::nothing) return std::max(a, b);
  return a == b ? a : Column::Holds::strings;
}
// Returns what `typed` makes of a column of such cells. REQUIRES: the cell is neither a number nor missing.
Column::Holds kind_of_string(std::string_view cell);

// Adds what the first 64 KiB of `text` show. There is one survey for each column of the text.
void survey_columns(std::string_view text, const TableForm& form, const FormSaid& said, bool has_enclosing_quotes,
                    std::span<ColumnSurvey> surveys);

}  // namespace m31::words
