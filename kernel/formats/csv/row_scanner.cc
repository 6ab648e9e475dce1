#include "kernel/formats/csv/row_scanner.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <ranges>
#include <utility>

#include "kernel/data/figures.h"
#include "kernel/data/formula_guard.h"
#include "kernel/formats/csv/usual_cells.h"
#include "kernel/vm/ops.h"

namespace m31::formats {

void RowScanner::begin_text(const TableForm& form) {
  cutter_ = TableCells(form.without_preamble(), options_.is_tsv(form));
  cutter_.set_dialect(options_.said.rows);
  short_cells_ = 0;
}

void RowScanner::remember(const Memory& memory) {
  begin_text(memory.form);
  cutter_.remember(memory.cutter);
  has_blank_runs_ = false;
  bind_columns();
}

// Only the cells of `targets` are looked at. REQUIRES: the row has as many cuts as the text has columns.
template <class Read>
[[gnu::always_inline]] inline bool RowScanner::read_cut_row(std::string_view record, std::span<const Target> targets,
                                                            Read read) {
  for (const Target& target : targets) {
    std::string_view text = cutter_.marks()->cell(record, target.number);
    auto at = static_cast<std::size_t>(text.data() - record.data());
    const bool is_quoted = text.starts_with('"');
    if (is_quoted && !cutter_.take_quoted(record, at, text)) return false;
    if (!read(*target.column, data::without_formula_guard(text), *target.cell, is_quoted)) return false;
  }
  return true;
}

[[gnu::always_inline]] inline bool RowScanner::has_usual_form(std::string_view record) const {
  if (!cutter_.marks() || cutter_.marks()->cuts().size() + 1 != header_.width() || record.empty()) return false;
  if (record[0] == form().separator || record[0] == ' ' || header_.is_repeated_by(record)) return false;
  return cutter_.is_ascii() || words::is_valid(record);
}

bool RowScanner::read_usual(std::string_view record) {
  if (!has_usual_form(record)) return false;
  cutter_.begin_row();
  if (survey_) [[unlikely]]
    return is_cut_ = true, survey_row(record);
  return read_cut_row(record, used_, words::read_cell);
}

bool RowScanner::survey_row(std::string_view record) {
  surveyed_bytes_ += record.size() + 1;
  const bool is_even = is_cut_ && cutter_.marks()->cuts().size() + 1 == surveys_.size();
  if (!is_even && is_short_remark(record)) return true;
  const data::Notation notation = options_.said.notation(form().separator);
  for (std::size_t number = 0, at = 0; number < surveys_.size() && at <= record.size(); ++number) {
    std::string_view text = is_even ? cutter_.marks()->cell(record, number) : std::string_view();
    const std::size_t begin = is_even ? static_cast<std::size_t>(text.data() - record.data()) : at;
    const bool is_quoted = has_quote_at(record, begin);
    if (is_quoted || !is_even) {
      at = begin;
      if (!cutter_.take(record, at, true, text)) break;
    }
    if (has_blank_runs_ && number + 1 == surveys_.size() && at <= record.size()) text = record.substr(begin);
    if (!options_.said.is_missing(text)) surveys_[number]->add(data::without_formula_guard(text), is_quoted, notation);
  }
  return true;
}

bool RowScanner::check_encoding(std::string_view record) {
  is_cut_ = cutter_.marks() != nullptr;
  return cutter_.is_ascii() || words::is_valid(record) ||
         report_.fail("the text is not UTF-8: pass its encoding, such as `encoding: \"windows-1252\"`");
}

// Only the columns that the program uses can contradict their kinds.
bool RowScanner::put(const words::Column& column, std::string_view text, words::Cell& cell, bool is_quoted) const {
  if (!options_.said.is_missing(text) && words::read_cell(column, text, cell, is_quoted)) return true;
  if (!options_.said.is_missing(text) && is_used(column)) return false;
  cell = {.state = words::Cell::State::none};
  return words::accept(column, cell);
}

bool RowScanner::refuse_cell(const words::Column& column, const words::Cell& cell) {
  misfit_ = &column;
  return report_.fail(column.kind == words::Column::Kind::any ? words::contradiction(column, cell.text)
                                                              : words::misfit(column, cell));
}

bool RowScanner::read_empty_row() {
  for (const Target& target : targets_)
    if (!words::read_cell(*target.column, {}, *target.cell))
      return report_.fail(words::misfit(*target.column, *target.cell));
  return true;
}

bool RowScanner::read(vm::Fibril& fibril, std::string_view record, std::string_view ahead, bool& is_row) {
  is_row = record.find_first_not_of(' ') != std::string_view::npos && !(form().is_fenced && is_remark(record, form()));
  if (!is_row) return true;
  misfit_ = nullptr;
  cutter_.begin_row();
  if (survey_) return survey_row(record);
  const std::size_t spare = header_.first_spare();
  const bool is_even = is_cut_ && cutter_.marks()->cuts().size() + 1 == header_.width();
  const bool has_spare =
      is_even && spare > 0 &&
      record.find_first_not_of(form().separator, cutter_.marks()->cuts()[spare - 1]) != std::string_view::npos;
  const auto put_cell = std::bind_front(&RowScanner::put, this);
  if (is_even && !has_spare && read_cut_row(record, targets_, put_cell)) return true;
  if (cutter_.has_first_backslash(record) &&
      !cutter_.take_backslashes_as_text(std::string(record) + '\n' + std::string(ahead)))
    return report_.fail(
        "the backslashes may be escapes: pass `escapes: True` to decode \\t, \\n, \\r and \\\\, or `escapes: False` to "
        "keep them");
  if (may_be_several_rows(record))
    return report_.fail(
        "these lines may be one row with a quoted cell, or several rows with quotes in their text: pass `quotes: True` "
        "for one row, or `quotes: False` for several");
  return read_cell_by_cell(fibril, record, is_row);
}

// Many programs write TSV without quoting, so a quote at the start of a cell may just be text.
bool RowScanner::may_be_several_rows(std::string_view record) const {
  const auto is_whole_row = [&](auto line) {
    return std::cmp_equal(std::ranges::count(line, '\t') + 1, header_.width());
  };
  return options_.is_tsv(form()) && !options_.said.rows.has_quotes && header_.width() > 1 && record.contains('\n') &&
         std::ranges::all_of(std::views::split(record, '\n'), is_whole_row);
}

bool RowScanner::read_cell_by_cell(vm::Fibril& fibril, std::string_view record, bool& is_row) {
  cutter_.begin_row();
  for (const Target& target : targets_) target.cell->state = words::Cell::State::absent;
  const std::size_t width = header_.width(), spare = header_.first_spare();
  std::size_t number = 0;
  for (std::size_t at = 0; at <= record.size(); ++number) {
    const int place = number < width ? header_.places()[number] : -1;
    std::string_view text;
    const std::size_t begin = at;
    if (!cutter_.take(record, at, place >= 0, text)) return report_.fail(cutter_.fault());
    // The output of ps and ls ends in a column that may contain blanks.
    if (has_blank_runs_ && number + 1 == width && at <= record.size()) {
      text = record.substr(begin);
      at = record.size() + 1;
      if (report_.is_new(TableReport::Oddity::long_rows))
        report_.warn_at_line(fibril,
                             "the row has more cells than there are columns, so the last column takes the rest");
    }
    if (number >= width && !words::trim(text).empty()) {
      while (at <= record.size() && cutter_.take(record, at, false, text)) ++number;
      return refuse_count(record, number + 1, is_row);
    }
    if (place < 0) {
      if (spare == 0 || number < spare || words::trim(text).empty()) continue;
      header_.name_spare(fibril, report_);
      bind_columns();
      return read(fibril, record, {}, is_row);
    }
    const words::Column& column = header_.shape().columns()[static_cast<std::size_t>(place)];
    words::Cell& cell = cells_[static_cast<std::size_t>(place)];
    if (!put(column, data::without_formula_guard(text), cell, has_quote_at(record, begin)))
      return is_short_remark(record) ? refuse_count(record, 0, is_row) : refuse_cell(column, cell);
  }
  return number >= width || fill_short_row(record, number, is_row);
}

// Returns a bit for each of the first cells, which is set if that is a number or a date.
std::uint64_t RowScanner::figures_in(std::string_view record) const {
  std::uint64_t figures = 0, bit = 1;
  for (const auto cell : std::views::split(record, form().separator)) {
    if (data::is_figure(words::trim(std::string_view(cell.begin(), cell.end())))) figures |= bit;
    bit <<= 1;
  }
  return figures;
}

bool RowScanner::fill_short_row(std::string_view record, std::size_t count, bool& is_row) {
  is_row = !is_remark(record, form());
  if (!is_row) return true;
  for (const auto& [number, column, cell] : targets_) {
    if (column->kind == words::Column::Kind::any && cell->state == words::Cell::State::absent)
      words::read_cell(*column, {}, *cell);
    if (!words::accept(*column, *cell)) return refuse_count(record, count, is_row);
  }
  if (options_.said.rows.is_ragged) return true;
  // Spreadsheets omit empty cells at the end of a row, but a line break without quotes makes short rows too.
  // The second half of a broken row has its numbers in other places than the first.
  const std::uint64_t figures = figures_in(record);
  const std::uint64_t both = (std::uint64_t{1} << std::min({count, short_cells_, std::size_t{63}})) - 1;
  const bool is_like_last = (figures & both) != 0 && (figures & both) == (short_figures_ & both);
  const bool completes_last = short_cells_ > 0 && short_row_ + 1 == report_.row() &&
                              short_cells_ + count == header_.width() + 1 && !is_like_last;
  short_figures_ = figures;
  short_row_ = report_.row();
  short_cells_ = count;
  if (completes_last)
    return report_.fail(
        "this line and the one before it seem to be one row, with a line break that is not quoted: "
        "correct that, or pass `ragged: True` if both only lack their last cells");
  if (count > 1 && !has_blank_runs_) return true;
  return report_.fail(
      fmt::format("it has {} of {} cells, so it may be part of a broken row, or a note: pass `ragged: True` "
                  "if it only lacks its last cells, or `footer: 1` to leave out the last row",
                  count, header_.width()));
}

bool RowScanner::refuse_count(std::string_view record, std::size_t count, bool& is_row) {
  is_row = !is_remark(record, form());
  if (!is_row) return true;
  const std::string width = std::to_string(header_.width());
  if (count > header_.width()) return report_.fail("it has more cells than there are columns (" + width + ")");
  return report_.fail("it has " + std::to_string(count) + " cells, and there are " + width + " columns");
}

void RowScanner::begin_block(words::CellBlock& block) {
  const types::Type* const type = narrow_type_ ? narrow_type_ : header_.shape().type();
  if (block_cells_.empty()) {
    const std::span<const words::Column> columns = header_.shape().columns();
    std::vector<bool> is_added(columns.size());
    const auto add = [&](std::size_t place) {
      is_added[place] = true;
      block_cells_.push_back(&cells_[place]);
      block_fields_.push_back(narrow_type_ ? types::field_index(type, columns[place].name) : place);
    };
    for (const Target& target : used_) add(static_cast<std::size_t>(target.cell - cells_.data()));
    for (std::size_t place = 0; place < columns.size(); ++place)
      if (!is_added[place] && is_used(columns[place])) add(place);
  }
  block.begin(type, block_fields_);
}

void RowScanner::copy_cells_to(words::CellBlock& block) const {
  std::ranges::transform(block_cells_, block.next_cells(), [](const words::Cell* cell) { return *cell; });
  block.keep_strings();
}

bool RowScanner::read_usual_to(std::string_view record, words::CellBlock& block) {
  if (!watched_.empty() || !has_usual_form(record)) return false;
  cutter_.begin_row();
  words::Cell* next = block.next_cells();
  bool is_in_record = true;
  const words::CsvMarks& marks = *cutter_.marks();
  const bool is_read = std::ranges::all_of(used_, [&](const Target& target) {
    words::Cell& cell = *next++;
    std::string_view text = marks.cell(record, target.number);
    if (!text.starts_with('"')) {
      text = data::without_formula_guard(text);
      return read_usual_cell(*target.column, record, text, cell) || words::read_cell(*target.column, text, cell);
    }
    const char* const inside = text.data() + 1;
    auto at = static_cast<std::size_t>(text.data() - record.data());
    if (!cutter_.take_quoted(record, at, text)) return false;
    is_in_record &= text.data() == inside;
    return words::read_cell(*target.column, data::without_formula_guard(text), cell, true);
  });
  if (!is_read) return false;
  // The text lacks these columns.
  for (std::size_t i = used_.size(); i < block_cells_.size(); ++i) *next++ = *block_cells_[i];
  if (!is_in_record || used_.size() < block_cells_.size()) block.keep_strings(record);
  return true;
}

vm::Slot RowScanner::make_row(vm::Heap& heap) const {
  if (narrow_type_) {
    const vm::Root narrow(heap, vm::make_row_record(heap, narrow_type_));
    for (std::uint32_t i = 0; i < narrow_cells_.size(); ++i) {
      const vm::Slot cell = words::boxed_cell(heap, *narrow_cells_[i]);
      vm::field_slot(narrow.get(), i) = cell;
    }
    return vm::make_box(heap, narrow_type_->id, narrow.get(), true);
  }
  if (options_.filled) {
    const vm::Root sparse(heap, vm::make_row_record(heap, header_.shape().type()));
    for (const std::uint32_t i : filled_) {
      const vm::Slot cell = words::boxed_cell(heap, cells_[i]);
      vm::field_slot(sparse.get(), i) = cell;
    }
    return vm::make_box(heap, header_.shape().type()->id, sparse.get(), true);
  }
  const vm::Slot row = header_.shape().make(heap, cells_);
  return header_.is_dynamic() ? vm::make_box(heap, header_.shape().type()->id, row, true) : row;
}

}  // namespace m31::formats
