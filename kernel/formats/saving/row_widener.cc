#include "kernel/formats/saving/row_widener.h"

#include "kernel/base/cancel.h"

namespace m31::words {
namespace {

// Undoes what CellWriter::end_row does to a row that would not look like one.
std::string_view without_row_quotes(std::string_view row, char separator) {
  if (row.starts_with("\"\"") && row.find_first_not_of(separator, 2) == std::string_view::npos) return row.substr(2);
  const bool is_blank = row.size() > 2 && row[0] == '"' && row.find_first_not_of(' ', 1) == row.size() - 1;
  return is_blank ? row.substr(1, row.size() - 2) : row;
}

}  // namespace

// Only in CSV can a quoted cell contain a separator or a line end.
void RowWidener::add(std::string_view text, std::string& to) {
  std::size_t begin = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    is_quoted_ ^= text[at] == '"' && form_ == data::Table::csv;
    if (text[at] != '\n' || is_quoted_) continue;
    const std::string_view row = text.substr(begin, at - begin);
    write_row(open_row_.empty() ? row : open_row_.append(row), to);
    open_row_.clear();
    begin = at + 1;
  }
  open_row_ += text.substr(begin);
}

void RowWidener::write_row(std::string_view row, std::string& to) {
  data::CellWriter writer{form_, data::FormulaGuard::off, to};
  row = without_row_quotes(row, writer.separator());
  cells_.assign(width_, {});
  bool is_quoted = false;
  for (std::size_t at = 0, begin = 0, number = 0; at <= row.size(); ++at) {
    is_quoted ^= at < row.size() && row[at] == '"' && form_ == data::Table::csv;
    if (at < row.size() && (row[at] != writer.separator() || is_quoted)) continue;
    const std::size_t place = number < places_.size() ? places_[number] : number;
    if (place < width_ && at > begin) cells_[place] = row.substr(begin, at - begin);
    begin = at + 1;
    ++number;
  }
  const std::size_t first = to.size();
  for (std::size_t i = 0; i < width_; ++i) {
    if (i > 0) to += writer.separator();
    to += cells_[i];
  }
  writer.end_row(first);
  cancellable_work(to.size() - first, to.size());
}

}  // namespace m31::words
