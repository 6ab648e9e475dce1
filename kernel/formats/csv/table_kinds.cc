// RowScanner: what the columns hold, which decides how their cells are read.
#include "kernel/data/column_names.h"
#include "kernel/formats/csv/column_survey.h"
#include "kernel/formats/csv/row_scanner.h"

namespace m31::words {
namespace {

std::string advice_on_codes(const Column& column) {
  return "; to read them all as strings, declare the types of all columns that you use, as in `csv({\"" +
         std::string(column.name) + "\": String})`";
}

constexpr const char* advice_on_strings =
    ", so 3.1 equals 3.10 there and an empty cell is None; add `| typed` to treat all of them alike";

// Returns whether a string was expected there: beside codes, or as a number that may be either of two.
bool is_expected_string(const Column& column, const Cell& cell) {
  data::CellNumber number;
  if (cell.text.empty() || cell.text[0] > '9') return false;
  return column.is_code || data::read_number(cell.text, number);
}

}  // namespace

bool RowScanner::add_holds(Column& column, Column::Holds more) {
  const Column::Holds before = std::exchange(column.holds, together(column.holds, more));
  return before == Column::Holds::numbers && column.holds != before && !is_for_typed_;
}

void RowScanner::find_kinds(vm::Fibril& fibril, std::string_view first_row, std::string_view ahead,
                            bool is_whole_table) {
  // An error is mostly about one of the first odd cells, and an origin costs a string.
  constexpr std::uint8_t origins_max = 16;
  const bool is_later = std::exchange(has_surveyed_, true), has_file = !report_.file().empty();
  const FormSaid& said = options_.said;
  // With comments or runs of blanks, the survey may see other cells than the rows get.
  const bool may_skip = options_.needed && !is_later && !form().has_comments && !has_blank_runs_;
  std::vector<ColumnSurvey> surveys(header_.width());
  for (const auto& [number, column, cell] : targets_) {
    if (column->kind == Column::Kind::any || column->kind == Column::Kind::moment) surveys[number].column = column;
    if (!is_used(*column)) column->holds = Column::Holds::strings;
    surveys[number].counts_undated = may_skip && is_for_typed_;
    surveys[number].wants_holds = column->kind == Column::Kind::any && column->holds != Column::Holds::strings;
  }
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
    const bool had_values = is_later && column.holds != Column::Holds::nothing;
    // `typed` converts a column without any value to None.
    const bool is_empty = is_whole_table && survey.holds == Column::Holds::nothing;
    if (add_holds(column, is_empty ? Column::Holds::numbers : survey.holds) && !survey.has_codes)
      report_.warn_of_text(fibril, "there are strings in `" + std::string(column.name) +
                                       "`, whose cells in earlier files were read as numbers" + advice_on_strings);
    if (survey.has_codes && !std::exchange(column.is_code, true) && had_values)
      report_.warn_of_text(fibril, "there are codes like 01001 in `" + std::string(column.name) +
                                       "`, whose cells in earlier files were read as numbers" +
                                       advice_on_codes(column));
  }
  if (may_skip) skip_silent_columns(surveys);
}

// The reader warns of strings among numbers unless `typed` follows. It reports codes in skipped columns too.
void RowScanner::skip_silent_columns(std::span<const ColumnSurvey> surveys) {
  if (!options_.needed) return;
  const auto& needed = *options_.needed;
  for (const auto& [number, column, cell] : targets_) {
    const bool is_silent = is_for_typed_ ? surveys[number].undated_cells == ColumnSurvey::undated_cells_enough
                                         : column->holds > Column::Holds::numbers;
    if (!is_silent || data::may_be_used(column->name, needed)) continue;
    skipped_.emplace_back(column->name);
    column->holds = Column::Holds::strings;
    column->watched_gaps = column->watched_strings = 0;
  }
  std::ranges::sort(skipped_);
  bind_used_columns();
}

void RowScanner::note_kind_of(vm::Fibril& fibril, Column& column, const Cell& cell) {
  if (cell.state == Cell::State::integer || cell.state == Cell::State::real) {
    if (column.holds == Column::Holds::nothing) column.holds = Column::Holds::numbers;
    return;
  }
  if (cell.state != Cell::State::text || data::is_missing_format(cell.format) || column.holds == Column::Holds::strings)
    return;
  // A code and an ambiguous number have warnings of their own.
  if (add_holds(column, kind_of_string(cell.text)) && cell.format == data::plain_cell)
    report_.warn_at_line(fibril, "`" + std::string(cell.text.substr(0, 40)) + "` is a string: the cells of `" +
                                     std::string(column.name) + "` above it were read as numbers" + advice_on_strings);
}

void RowScanner::report_odd_cells(vm::Fibril& fibril) {
  origins_.resize(cells_.size());
  for (const auto& [number, column, cell] : std::exchange(has_odd_cell_, false) ? targets_ : std::span<Target>()) {
    if (column->kind != Column::Kind::any) continue;
    note_kind_of(fibril, *column, *cell);
    if (cell->state != Cell::State::text || is_expected_string(*column, *cell)) continue;
    kinds_have_changed_ |= cell->format == data::numeral_cell && !column->is_code;
    if (cell->format == data::numeral_cell && !std::exchange(column->is_code, true))
      report_.warn_at_line(fibril, "`" + std::string(cell->text.substr(0, 40)) + "` is a code: the cells of `" +
                                       std::string(column->name) + "` above it were read as numbers" +
                                       advice_on_codes(*column));
    const bool is_gap = data::is_missing_format(cell->format);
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
