#include "kernel/formats/csv/table_report.h"

#include "kernel/vm/fibril.h"

namespace m31::formats {

void TableReport::begin_text(std::size_t lines_above) {
  line_ = next_line_ = 1 + static_cast<std::int64_t>(lines_above);
  row_ = 0;
  reported_ = 0;
  knows_lines_ = true;
}

void TableReport::take_over(const words::ReadCounts& counts, std::uint8_t reported) {
  next_line_ = (counts.are_absolute ? 1 : next_line_) + counts.lines;
  row_ = (counts.are_absolute ? 0 : row_) + counts.rows;
  reported_ = reported;
}

std::string TableReport::name() const {
  if (!file().empty()) return std::string(file());
  return options_.usual == ',' ? "csv" : "tsv";
}

std::string TableReport::line_name() {
  has_guessed_line_ = has_guessed_line_ || !knows_lines_;
  return name() + ", line " + std::to_string(line_);
}

std::string TableReport::where() const {
  if (!open_at_.empty()) return open_at_;
  if (!file().empty()) return std::string(file()) + ", line " + std::to_string(line_) + ": ";
  const std::string row = row_ == 0 ? "the first row: " : "row " + std::to_string(row_) + ": ";
  return options_.is_of_text || row_ == 0 ? row : "line " + std::to_string(line_) + ", " + row;
}

void TableReport::warn_of_text(vm::Fibril& fibril, std::string_view what) const {
  if (!is_muted_) vm::warn(fibril, name() + ": " + std::string(what));
}

void TableReport::warn_at_line(vm::Fibril& fibril, std::string_view what) {
  if (!is_muted_) vm::warn(fibril, line_name() + ": " + std::string(what));
}

bool TableReport::fail_anywhere(std::string message) {
  fault_ = std::move(message);
  return false;
}

}  // namespace m31::formats
