#include "kernel/formats/csv/column_survey.h"

#include <algorithm>

#include "kernel/base/utf8.h"
#include "kernel/data/figures.h"

namespace m31::words {
namespace {

constexpr std::size_t looked_at_bytes = std::size_t{64} << 10;

// Most numbers are recognised here, without being computed.
bool is_simple_number(std::string_view cell) {
  std::size_t points = 0;
  for (const char c : cell) {
    if (c == '.')
      ++points;
    else if (static_cast<unsigned char>(c - '0') > 9)
      return false;
  }
  return points <= 1 && cell.size() > points && cell.size() < 19 &&
         (cell[0] != '0' || cell.size() == 1 || cell[1] == '.');
}

// Parsing each date would slow down the reading of many small files. If one is invalid, `typed` warns about it.
bool has_shape_of_iso_date(std::string_view cell) {
  const auto is_digit = [&](std::size_t i) { return static_cast<unsigned char>(cell[i] - '0') <= 9; };
  return cell.size() >= 10 && cell[4] == '-' && cell[7] == '-' && is_digit(0) && is_digit(3) && is_digit(6) &&
         is_digit(9) && (cell.size() == 10 || (cell.size() >= 16 && cell[13] == ':'));
}

bool is_number_in(std::string_view cell, const TableForm& form, const FormSaid& said) {
  data::CellNumber number;
  std::string digits;
  return data::read_number(cell, number) || (said.is_formatted && data::read_formatted(cell, form.decimal, number)) ||
         ((form.decimal != '.' || form.has_groups) && with_point(cell, form, digits));
}

void add_kind(ColumnSurvey& survey, std::string_view cell, const TableForm& form, const FormSaid& said) {
  using enum Column::Holds;
  const bool may_be_number = survey.holds == nothing || survey.holds == numbers;
  const bool is_number = is_simple_number(cell) || (may_be_number && is_number_in(cell, form, said));
  survey.holds = together(survey.holds, is_number ? numbers : kind_of_string(cell));
}

void count_undated(ColumnSurvey& survey, std::string_view cell) {
  if (data::is_missing(cell) || cell == survey.column->name) return;
  const auto spelt = data::SpeltMoment::of(cell);
  survey.counts_undated = (!spelt || spelt->form == data::SpeltMoment::Form::compact) &&
                          ++survey.undated_cells < ColumnSurvey::undated_cells_enough;
}

void add_to_survey(ColumnSurvey& survey, std::string_view cell, const TableForm& form, const FormSaid& said) {
  if (data::is_missing(cell) || said.is_missing(cell)) return;
  if (survey.counts_undated) count_undated(survey, trim(cell));
  if (survey.wants_holds && survey.holds != Column::Holds::strings) add_kind(survey, cell, form, said);
  if (survey.column->kind == Column::Kind::moment) {
    const bool is_iso = cell.size() >= 10 && cell[4] == '-' && cell[7] == '-';
    if (const auto spelt = is_iso ? std::nullopt : data::SpeltMoment::of(cell)) survey.days.add(*spelt);
  } else if (survey.has_strings && cell[0] > '9') {
    return;
  } else if (is_simple_number(cell)) {
    survey.has_numbers = true;
  } else if (data::is_code(cell)) {
    survey.has_codes = true;
  } else if (!survey.has_strings && !trim(cell).empty()) {
    (is_number_in(cell, form, said) ? survey.has_numbers : survey.has_strings) = true;
  }
}

}  // namespace

Column::Holds kind_of_string(std::string_view cell) {
  if (has_shape_of_iso_date(cell)) return Column::Holds::moments;
  if (data::read_bool(cell)) return Column::Holds::booleans;
  const auto spelt = data::SpeltMoment::of(cell);
  const bool is_moment = spelt && !spelt->needs_request() &&
                         (spelt->civil_day(data::DayOrder::day_first) || spelt->civil_day(data::DayOrder::month_first));
  return is_moment ? Column::Holds::moments : Column::Holds::strings;
}

void survey_columns(std::string_view text, const TableForm& form, const FormSaid& said, bool has_enclosing_quotes,
                    std::span<ColumnSurvey> surveys) {
  while (!surveys.empty() && !surveys.back().column) surveys = surveys.first(surveys.size() - 1);
  const bool is_cut = text.size() >= looked_at_bytes;
  text = text.substr(0, looked_at_bytes);
  TableCells cells(form, has_enclosing_quotes);
  while (!text.empty() && !surveys.empty()) {
    cells.begin();
    const std::size_t size = std::min(cells.find(text, 0), text.size());
    std::string_view row = text.substr(0, size);
    text.remove_prefix(size);
    const bool may_go_on = is_cut && !row.ends_with('\n');
    while (row.ends_with('\n') || row.ends_with('\r')) row.remove_suffix(1);
    if (is_remark(row, form)) continue;
    cells.begin_row();
    std::string_view cell;
    for (std::size_t at = 0, column = 0; column < surveys.size() && at <= row.size(); ++column) {
      if (!cells.take(row, at, false, cell) || (may_go_on && at > row.size())) break;
      if (surveys[column].column) add_to_survey(surveys[column], cell, form, said);
    }
  }
}

}  // namespace m31::words
