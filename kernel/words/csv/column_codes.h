// Which columns of a table hold a code, digits that are no number (01001), as far as its text has come: beside one all
// cells of a column are texts.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "kernel/words/csv/table_cells.h"

namespace m31::words {

// `text`: rows, of which the last may be cut off. No more than 64 KiB are looked at.
std::vector<bool> columns_with_codes(std::string_view text, const TableForm& form, bool has_enclosing_quotes,
                                     std::size_t columns);

}  // namespace m31::words
