// A value as rows and cells, for who shows it as a table: rows are a list's items or a map's entries, any other value is one row; columns.h
// has their cells. Nothing is copied: rows and cells point into the value.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "kernel/data/datum.h"

namespace m31::data {

struct Typed {
  const types::Type* type;
  const Datum* value;
};

Typed unboxed(Typed v);                    // out of the boxes that hold it
bool has_cells(const types::Type* row);    // a tuple, record, or declared record
std::span<const std::string_view> cell_names(const types::Type* row);   // REQUIRES: has_cells, and no tuple
bool is_number(const types::Type* cell);   // stands to the right
std::size_t row_count(Typed v);
// Text on one line: blanks in place of control characters.
std::string without_controls(std::string_view text);
// A cell on one line: text as it is, but without control characters; anything else as `display` gives it.
std::string one_line(Typed cell);

}  // namespace m31::data
