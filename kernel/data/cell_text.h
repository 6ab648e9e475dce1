// Values that come from the cell of a table, as they were written there (cell_format.h). Their Datum has the cell's
// format as its tag and the text that it keeps as its text. A date or time has the format in `integer` instead.
#pragma once

#include <string>

#include "kernel/data/cell_format.h"
#include "kernel/data/datum.h"

namespace m31::data {

CellFormat format_of_cell(const types::Type* type, const Datum& value);
void set_cell_format(const types::Type* type, Datum& value, CellFormat format);

// Returns the text of the cell. For any other value it returns ISO 8601 or what `show` returns.
std::string cell_text(const types::Type* type, const Datum& value);

// Writes a Float with the digits that stood in its cell, as programs and JSON read them. False: it stood in none, or
// its text is no such number.
bool write_cell_digits(const Datum& value, std::string& to);

// Returns whether the cell of a time was read without a zone. The spelling only counts if the format keeps it.
bool lacks_zone(CellFormat format, std::string_view spelling);

}  // namespace m31::data
