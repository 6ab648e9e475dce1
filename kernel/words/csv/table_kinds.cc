// RowScanner: what the columns hold, which decides how their cells are read.
#include "kernel/words/csv/column_survey.h"
#include "kernel/words/csv/row_scanner.h"

namespace m31::words {
namespace {

std::string advice_on_codes(const Column& column) {
  return ", csv({\"" + std::string(column.name) + "\": String}) reads them all as strings";
}

// Returns whether a string was expected there: beside codes, or as a number that may be either of two.
bool is_expected_string(const Column& column, const Cell& cell) {
  data::CellNumber number;
  if (cell.text.empty() || cell.text[0] > '9') return false;
  return column.is_code || data::read_number(cell.text, number);
}

}  // namespace

void RowScanner::find_kinds(vm::Fibril& fibril, std::string_view first_row, std::string_view ahead) {
  // An error is mostly about one of the first odd cells, and an origin costs a string.
  constexpr std::uint8_t origins_max = 16;
  const bool is_later = std::exchange(has_surveyed_, true), has_file = !report_.file().empty();
  const FormSaid& said = options_.said;
  std::vector<ColumnSurvey> surveys(header_.width());
  for (const Target& target : targets_)
    if (target.column->kind == Column::Kind::any || target.column->kind == Column::Kind::moment)
      surveys[target.number].column = target.column;
  survey_columns(first_row, form(), said, options_.is_tsv(form()), surveys);
  survey_columns(ahead, form(), said, options_.is_tsv(form()), surveys);
  for (const Target& target : targets_) {
    Column& column = *target.column;
    const ColumnSurvey& survey = surveys[target.number];
    if (column.order == data::DayOrder::unknown)
      column.order = said.order != data::DayOrder::unknown ? said.order : survey.days.order();
    if (column.kind != Column::Kind::any) continue;
    kinds_have_changed_ |= (survey.has_strings && !column.is_mixed) || (survey.has_codes && !column.is_code);
    column.is_mixed = column.is_mixed || survey.has_strings;
    const bool is_watched = (survey.has_numbers || !survey.has_strings) && is_used(column);
    column.watched_gaps = is_watched && has_file ? origins_max : 0;
    column.watched_strings = is_watched ? origins_max : 0;
    if (survey.has_codes && !std::exchange(column.is_code, true) && is_later)
      report_.warn_of_text(fibril, "there are codes like 01001 in `" + std::string(column.name) +
                                       "`, whose cells in earlier files were read as numbers" +
                                       advice_on_codes(column));
  }
}

void RowScanner::report_odd_cells(vm::Fibril& fibril) {
  origins_.resize(cells_.size());
  for (const auto& [number, column, cell] : std::exchange(has_odd_cell_, false) ? targets_ : std::span<Target>()) {
    if (column->kind != Column::Kind::any || cell->state != Cell::State::text || is_expected_string(*column, *cell))
      continue;
    kinds_have_changed_ |= cell->format == data::code_cell && !column->is_code;
    if (cell->format == data::code_cell && !std::exchange(column->is_code, true))
      report_.warn_at_line(fibril, "`" + std::string(cell->text.substr(0, 40)) + "` is a code: the cells of `" +
                                       std::string(column->name) + "` above it were read as numbers" +
                                       advice_on_codes(*column));
    const bool is_gap = cell->format == data::missing_cell;
    std::uint8_t& watched = is_gap ? column->watched_gaps : column->watched_strings;
    if (watched == 0) continue;
    --watched;
    if (!is_gap && !trim(cell->text).empty()) kinds_have_changed_ |= !std::exchange(column->is_mixed, true);
    if (report_.file().empty()) continue;
    std::string& origin = origins_[static_cast<std::size_t>(cell - cells_.data())];
    origin = report_.line_name() + ", column `" + std::string(column->name) + "`";
    cell->origin = &origin;
    cell->format |= cell_with_origin;
  }
  const std::string_view doubtful = std::exchange(doubtful_, {});
  if (!doubtful.empty() && report_.is_new(TableReport::Oddity::doubtful_number))
    report_.warn_at_line(fibril, "`" + std::string(doubtful.substr(0, 40)) +
                                     "` is kept as a string: it is ambiguous when the decimal mark is a comma");
}

}  // namespace m31::words
