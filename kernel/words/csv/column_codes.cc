#include "kernel/words/csv/column_codes.h"

#include <algorithm>

#include "kernel/data/cell_format.h"

namespace m31::words {
namespace {

constexpr std::size_t looked_at_bytes = std::size_t{64} << 10;

}  // namespace

std::vector<bool> columns_with_codes(std::string_view text, const TableForm& form, bool has_enclosing_quotes,
                                     std::size_t columns) {
  std::vector<bool> codes(columns);
  text = text.substr(0, looked_at_bytes);
  TableCells cells(form, has_enclosing_quotes);
  while (!text.empty()) {
    cells.begin();
    const std::size_t size = std::min(cells.find(text, 0), text.size());  // the last row may go on
    std::string_view row = text.substr(0, size);
    text.remove_prefix(size);
    while (row.ends_with('\n') || row.ends_with('\r')) row.remove_suffix(1);
    cells.begin_row();
    std::string_view cell;
    for (std::size_t at = 0, column = 0; column < columns && at <= row.size(); ++column) {
      if (!cells.take(row, at, false, cell)) break;
      if (cell.size() > 1 && cell[0] <= '9' && data::is_code(cell)) codes[column] = true;
    }
  }
  return codes;
}

}  // namespace m31::words
