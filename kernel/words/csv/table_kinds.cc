// TableStream: what the columns hold, which decides how their cells are read.
#include "kernel/words/csv/column_survey.h"
#include "kernel/words/csv/table_stream.h"

namespace m31::words {

void TableStream::find_kinds(vm::Fibril& fibril, std::string_view first_row) {
  // An error is mostly about one of the first odd cells, and an origin costs a string.
  constexpr std::uint8_t origins_max = 16;
  const bool is_later = std::exchange(was_looked_at_, true), has_file = !file_name().empty();
  const auto column_of = [&](std::size_t i) -> Column& {
    return shape_->columns()[static_cast<std::size_t>(place_[i])];
  };
  std::vector<ColumnSurvey> surveys(place_.size());
  for (const std::size_t i : wanted_)
    if (column_of(i).kind == Column::Kind::any || column_of(i).kind == Column::Kind::moment)
      surveys[i].column = &column_of(i);
  survey_columns(first_row, form_, said_, is_tsv(form_), surveys);
  survey_columns(source_->behind(), form_, said_, is_tsv(form_), surveys);
  for (Column& column : shape_->columns()) column.met_odd_cell = &has_odd_cell_;
  for (const std::size_t i : wanted_) {
    Column& column = column_of(i);
    const ColumnSurvey& survey = surveys[i];
    if (column.order == data::DayOrder::unknown)
      column.order = said_.order != data::DayOrder::unknown ? said_.order : survey.days.order();
    if (column.kind != Column::Kind::any) continue;
    column.is_mixed = column.is_mixed || survey.has_strings;
    const bool is_of_numbers = survey.has_numbers || !survey.has_strings;
    column.watched_gaps = is_of_numbers && has_file ? origins_max : 0;
    column.watched_strings = is_of_numbers ? origins_max : 0;
    if (survey.has_codes && !std::exchange(column.is_code, true) && is_later)
      vm::warn(fibril, name() + ": there are codes like 01001 in `" + std::string(column.name) +
                           "`, whose cells in the files before were read as numbers" + as_texts(column));
  }
}

void TableStream::note_odd_cells(vm::Fibril& fibril) {
  has_odd_cell_ = false;
  origins_.resize(cells_.size());
  for (const std::size_t i : wanted_) {
    const auto place = static_cast<std::size_t>(place_[i]);
    Column& column = shape_->columns()[place];
    Cell& cell = cells_[place];
    if (column.kind != Column::Kind::any || cell.state != Cell::State::text) continue;
    if (!column.is_code && cell.format == data::code_cell) tell_code(fibril, place);
    const bool is_gap = cell.format == data::missing_cell;
    std::uint8_t& watched = is_gap ? column.watched_gaps : column.watched_strings;
    if (watched == 0) continue;
    --watched;
    column.is_mixed = column.is_mixed || (!is_gap && !trim(cell.text).empty());
    if (file_name().empty()) continue;
    origins_[place] = name() + ", line " + std::to_string(line_) + ", column `" + std::string(column.name) + "`";
    cell.origin = &origins_[place];
    cell.format |= cell_with_origin;
  }
}

void TableStream::tell_code(vm::Fibril& fibril, std::size_t place) {
  Column& column = shape_->columns()[place];
  column.is_code = true;
  vm::warn(fibril, at_line() + "`" + std::string(cells_[place].text.substr(0, 40)) + "` is a code: the cells of `" +
                       std::string(column.name) + "` above it were read as numbers" + as_texts(column));
}

}  // namespace m31::words
