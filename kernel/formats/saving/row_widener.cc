#include "kernel/formats/saving/row_widener.h"

#include "kernel/base/cancel.h"

namespace m31::formats {
namespace {

// Undoes what CellWriter::end_row does to a row that would not look like one.
std::string_view without_row_quotes(std::string_view row, char separator) {
  if (row.starts_with("\"\"") && row.find_first_not_of(separator, 2) == std::string_view::npos) return row.substr(2);
  const bool is_blank =
      separator != ',' && row.size() > 2 && row[0] == '"' && row.find_first_not_of(' ', 1) == row.size() - 1;
  return is_blank ? row.substr(1, row.size() - 2) : row;
}

}  // namespace

// In TSV, a quote in a cell that does not begin with one is text.
bool RowWidener::Quotes::are_open_after(char c, char separator) {
  if (c == '"' && (is_open_ || may_open_)) {
    is_open_ = !is_open_;
    may_open_ = true;
  } else {
    may_open_ = c == separator || c == '\n';
  }
  return is_open_;
}

void RowWidener::add(std::string_view text, std::string& to) {
  std::size_t begin = 0;
  const char separator = data::CellWriter{form_, data::FormulaGuard::off, to}.separator();
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (quotes_.are_open_after(text[at], separator) || text[at] != '\n') continue;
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
  Quotes quotes;
  for (std::size_t at = 0, begin = 0, number = 0; at <= row.size(); ++at) {
    if (at < row.size() && (quotes.are_open_after(row[at], writer.separator()) || row[at] != writer.separator()))
      continue;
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

}  // namespace m31::formats
