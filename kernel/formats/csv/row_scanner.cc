#include "kernel/formats/csv/row_scanner.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "kernel/data/column_names.h"
#include "kernel/data/figures.h"
#include "kernel/data/formula_guard.h"
#include "kernel/formats/csv/usual_cells.h"
#include "kernel/vm/ops.h"

namespace m31::words {

void RowScanner::begin_text(const TableForm& form) {
  cutter_ = TableCells(form.without_preamble(), options_.is_tsv(form));
  cutter_.set_dialect(options_.said.rows);
  short_cells_ = 0;
}

void RowScanner::remember(const Memory& memory) {
  begin_text(memory.form);
  cutter_.remember(memory.cutter);
  is_for_typed_ = memory.is_for_typed;
  skipped_ = memory.skipped;
  has_blank_runs_ = false;
  has_surveyed_ = true;
  bind_columns();
}

void RowScanner::bind_columns() {
  const std::span<Column> columns = header_.shape().columns();
  const std::span<const int> places = header_.places();
  cells_.resize(columns.size());
  targets_.clear();
  std::vector<bool> is_in_text(columns.size());
  for (std::size_t i = 0; i < places.size(); ++i) {
    if (places[i] < 0) continue;
    const auto place = static_cast<std::size_t>(places[i]);
    is_in_text[place] = true;
    targets_.push_back({i, &columns[place], &cells_[place]});
  }
  for (std::size_t i = 0; i < columns.size(); ++i) {
    columns[i].met_odd_cell = &has_odd_cell_;
    if (!is_in_text[i]) read_cell(columns[i], {}, cells_[i]);
  }
  bind_used_columns();
}

// If a column is missing, rows are made whole, so that the error can list the columns that there are.
void RowScanner::bind_used_columns() {
  if (!options_.needed) skipped_.clear();
  const RowShape& shape = header_.shape();
  const auto exists = [&](const std::string& name) { return shape.find(name) >= 0; };
  narrow_type_ = nullptr;
  narrow_cells_.clear();
  block_cells_.clear();
  block_fields_.clear();
  if (options_.only && std::ranges::all_of(*options_.only, exists)) {
    narrow_type_ = RowShape::of_cells(*options_.only).type();
    for (const std::string& name : *options_.only)
      narrow_cells_.push_back(&cells_[static_cast<std::size_t>(shape.find(name))]);
  }
  filled_.clear();
  for (std::uint32_t i = 0; has_sparse_rows() && i < shape.columns().size(); ++i)
    if (is_used(shape.columns()[i])) filled_.push_back(i);
  used_.clear();
  unused_.clear();
  for (const Target& target : targets_) (is_used(*target.column) ? used_ : unused_).push_back(target);
  unused_bits_ = 0;
  for (std::size_t i = 0; i < unused_.size() && unused_[i].number < unused_places_.size(); ++i) {
    unused_bits_ |= std::uint64_t{1} << unused_[i].number;
    unused_places_[unused_[i].number] = static_cast<std::uint8_t>(i);
  }
}

bool RowScanner::is_used(const Column& column) const {
  if (options_.filled) return data::may_be_used(column.name, *options_.filled);
  if (options_.needed) return !std::ranges::binary_search(skipped_, column.name);
  return !narrow_type_ || types::field_index(narrow_type_, column.name) >= 0;
}

// The first code of a column is reported, whether or not the program looks at it.
inline bool RowScanner::has_new_code(std::string_view record) const {
  const CsvMarks& marks = *cutter_.marks();
  const auto is_new_code = [&](const Target& target) {
    const std::string_view text = marks.cell(record, target.number);
    // A code starts with a zero, or has too many digits for an Int. A sign, a blank or a quote may come before that.
    if (text.size() < 2 || text[0] > '9' || (text[0] > '0' && text.size() + (text[0] == '9' ? 1 : 0) < 20) ||
        target.column->is_code)
      return false;
    return data::is_code(text[0] == '"' ? text.substr(1, text.size() - 2) : text);
  };
  if (marks.possible_codes() == UINT64_MAX) return std::ranges::any_of(unused_, is_new_code);
  for (std::uint64_t left = marks.possible_codes() & unused_bits_; left != 0; left &= left - 1)
    if (is_new_code(unused_[unused_places_[std::countr_zero(left)]])) return true;
  return false;
}

// Only the cells of `targets` are looked at. REQUIRES: the row has as many cuts as the text has columns.
template <class Read>
[[gnu::always_inline]] inline bool RowScanner::read_cut_row(std::string_view record, std::span<const Target> targets,
                                                            Read read) {
  for (const Target& target : targets) {
    std::string_view text = cutter_.marks()->cell(record, target.number);
    auto at = static_cast<std::size_t>(text.data() - record.data());
    if (!text.empty() && text[0] == '"' && !cutter_.take_quoted(record, at, text)) return false;
    if (!read(*target.column, data::without_formula_guard(text), *target.cell)) return false;
  }
  return true;
}

[[gnu::always_inline]] inline bool RowScanner::has_usual_form(std::string_view record) const {
  if (!cutter_.marks() || cutter_.marks()->cuts().size() + 1 != header_.width() || record.empty()) return false;
  if (record[0] == form().separator || record[0] == ' ' || header_.is_repeated_by(record)) return false;
  return (cutter_.is_ascii() || is_valid(record)) && !has_new_code(record);
}

bool RowScanner::read_usual(std::string_view record) {
  if (!has_usual_form(record)) return false;
  cutter_.begin_row();
  if (!read_cut_row(record, used_, read_cell)) return false;
  // report_odd_cells looks at all cells, and those that were not read still point into an earlier row.
  if (has_odd_cell_) [[unlikely]]
    for (const Target& target : unused_) target.cell->state = Cell::State::absent;
  return true;
}

bool RowScanner::check_encoding(std::string_view record) {
  is_cut_ = cutter_.marks() != nullptr;
  return cutter_.is_ascii() || is_valid(record) ||
         report_.fail("the text is not UTF-8: pass its encoding, such as `encoding: \"windows-1252\"`");
}

void RowScanner::begin_row(std::string_view record) {
  cutter_.begin_row();
  if (has_plain_numbers()) return;
  doubtful_ = {};
  numbers_.clear();
  numbers_.reserve(record.size());
}

bool RowScanner::put(const Column& column, std::string_view text, Cell& cell) {
  if (options_.said.is_missing(text)) {
    cell = {.state = Cell::State::none};
    return accept(column, cell);
  }
  if (options_.said.is_formatted && read_formatted_cell(column, text, form().decimal, cell)) return true;
  return has_plain_numbers() ? read_cell(column, text, cell) : put_figure(column, text, cell);
}

bool RowScanner::put_figure(const Column& column, std::string_view text, Cell& cell) {
  if (column.kind == Column::Kind::text || column.kind == Column::Kind::moment) return read_cell(column, text, cell);
  if (with_point(text, form(), number_text_)) {
    const std::size_t kept = numbers_.size();
    numbers_ += number_text_;  // There is room, because it is never longer than the cell.
    if (!read_cell(column, std::string_view(numbers_).substr(kept), cell)) return false;
    if (form().decimal == '.' && cell.format != 0 && cell.state != Cell::State::text) {
      cell.format = data::kept_text;
      cell.text = text;
    }
    return true;
  }
  data::CellNumber with_a_point;
  if (form().decimal == '.' || !text.contains('.') || !data::read_number(text, with_a_point))
    return read_cell(column, text, cell);
  cell.text = text;
  cell.state = Cell::State::text;
  cell.format = data::doubtful_cell;
  doubtful_ = text;
  return column.kind == Column::Kind::any;
}

bool RowScanner::read_empty_row() {
  for (const Target& target : targets_)
    if (!read_cell(*target.column, {}, *target.cell)) return report_.fail(misfit(*target.column, *target.cell));
  return true;
}

bool RowScanner::read(vm::Fibril& fibril, std::string_view record, std::string_view ahead, bool& is_row) {
  is_row = record.find_first_not_of(' ') != std::string_view::npos && !(form().is_fenced && is_remark(record, form()));
  if (!is_row) return true;
  begin_row(record);
  const std::size_t spare = header_.first_spare();
  const bool is_even = is_cut_ && cutter_.marks()->cuts().size() + 1 == header_.width();
  const bool has_spare =
      is_even && spare > 0 &&
      record.find_first_not_of(form().separator, cutter_.marks()->cuts()[spare - 1]) != std::string_view::npos;
  const auto put_cell = [this](const Column& column, std::string_view text, Cell& cell) {
    return put(column, text, cell);
  };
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
  begin_row(record);
  for (const Target& target : targets_) target.cell->state = Cell::State::absent;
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
    if (number >= width && !trim(text).empty()) {
      while (at <= record.size() && cutter_.take(record, at, false, text)) ++number;
      return refuse_count(record, number + 1, is_row);
    }
    if (place < 0) {
      if (spare == 0 || number < spare || trim(text).empty()) continue;
      header_.name_spare(fibril, report_);
      bind_columns();
      return read(fibril, record, {}, is_row);
    }
    const Column& column = header_.shape().columns()[static_cast<std::size_t>(place)];
    Cell& cell = cells_[static_cast<std::size_t>(place)];
    if (!put(column, data::without_formula_guard(text), cell)) return report_.fail(misfit(column, cell));
  }
  return number >= width || fill_short_row(record, number, is_row);
}

// Returns a bit for each of the first cells, which is set if that is a number or a date.
std::uint64_t RowScanner::figures_in(std::string_view record) const {
  std::uint64_t figures = 0, bit = 1;
  for (const auto cell : std::views::split(record, form().separator)) {
    if (data::is_figure(trim(std::string_view(cell.begin(), cell.end())))) figures |= bit;
    bit <<= 1;
  }
  return figures;
}

bool RowScanner::fill_short_row(std::string_view record, std::size_t count, bool& is_row) {
  is_row = !is_remark(record, form());
  if (!is_row) return true;
  for (const auto& [number, column, cell] : targets_) {
    if (column->kind == Column::Kind::any && cell->state == Cell::State::absent) read_cell(*column, {}, *cell);
    if (!accept(*column, *cell)) return refuse_count(record, count, is_row);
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

void RowScanner::begin_block(CellBlock& block) {
  const types::Type* const type = narrow_type_ ? narrow_type_ : header_.shape().type();
  if (block_cells_.empty()) {
    const std::span<const Column> columns = header_.shape().columns();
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

void RowScanner::copy_cells_to(CellBlock& block) const {
  std::ranges::transform(block_cells_, block.next_cells(), [](const Cell* cell) { return *cell; });
  block.keep_strings();
}

bool RowScanner::read_usual_to(std::string_view record, CellBlock& block) {
  if (has_odd_cell_ || !has_usual_form(record)) return false;
  cutter_.begin_row();
  Cell* next = block.next_cells();
  bool is_in_record = true;
  const CsvMarks& marks = *cutter_.marks();
  const bool is_read = std::ranges::all_of(used_, [&](const Target& target) {
    Cell& cell = *next++;
    std::string_view text = marks.cell(record, target.number);
    if (!text.starts_with('"')) {
      text = data::without_formula_guard(text);
      return read_usual_cell(*target.column, record, text, cell) || read_cell(*target.column, text, cell);
    }
    const char* const inside = text.data() + 1;
    auto at = static_cast<std::size_t>(text.data() - record.data());
    if (!cutter_.take_quoted(record, at, text)) return false;
    is_in_record &= text.data() == inside;
    return read_cell(*target.column, data::without_formula_guard(text), cell);
  });
  if (std::exchange(has_odd_cell_, false) || !is_read) return false;
  // The text lacks these columns.
  for (std::size_t i = used_.size(); i < block_cells_.size(); ++i) *next++ = *block_cells_[i];
  if (!is_in_record || used_.size() < block_cells_.size()) block.keep_strings(record);
  return true;
}

vm::Slot RowScanner::make_row(vm::Heap& heap) const {
  if (narrow_type_) {
    const vm::Root narrow(heap, vm::make_row_record(heap, narrow_type_));
    for (std::uint32_t i = 0; i < narrow_cells_.size(); ++i) {
      const vm::Slot cell = boxed_cell(heap, *narrow_cells_[i]);
      vm::field_slot(narrow.get(), i) = cell;
    }
    return vm::make_box(heap, narrow_type_->id, narrow.get(), true);
  }
  if (has_sparse_rows()) {
    const vm::Root sparse(heap, vm::make_row_record(heap, header_.shape().type()));
    for (const std::uint32_t i : filled_) {
      const vm::Slot cell = boxed_cell(heap, cells_[i]);
      vm::field_slot(sparse.get(), i) = cell;
    }
    return vm::make_box(heap, header_.shape().type()->id, sparse.get(), true);
  }
  const vm::Slot row = header_.shape().make(heap, cells_);
  return header_.is_dynamic() ? vm::make_box(heap, header_.shape().type()->id, row, true) : row;
}

}  // namespace m31::words
