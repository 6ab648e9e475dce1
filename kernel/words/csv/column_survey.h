// What the columns of a table hold, as far as its text has arrived. How a cell is read depends on the others: beside a
// code (01001) numbers are strings, beside other strings they are labels, and 13/02/2025 settles the order of
// 01/02/2025.
#pragma once

#include <span>
#include <string_view>

#include "kernel/data/moment_spelling.h"
#include "kernel/words/csv/table_cells.h"
#include "kernel/words/streams/row_shape.h"

namespace m31::words {

struct ColumnSurvey {
  const Column* column = nullptr;  // It is null if the column is not read.
  bool has_codes = false, has_numbers = false, has_strings = false;
  data::DayOrderVote days;
};

// Adds what the first 64 KiB of `text` show. There is one survey for each column of the text.
void survey_columns(std::string_view text, const TableForm& form, const FormSaid& said, bool has_enclosing_quotes,
                    std::span<ColumnSurvey> surveys);

}  // namespace m31::words
