// RowScanner: reads the cells of one row of a table at a time, for the columns that a TableHeader has.
//
// row_scanner.cc has the reading of rows, and table_kinds.cc what the columns hold.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/base/utf8.h"
#include "kernel/formats/csv/table_header.h"
#include "kernel/words/streams/cell_block.h"

namespace m31::words {

struct ColumnSurvey;

class RowScanner {
 public:
  RowScanner(const TableOptions& options, TableHeader& header, TableReport& report)
      : options_(options), header_(header), report_(report) {}
  RowScanner(const RowScanner&) = delete;

  void begin_text(const TableForm& form);
  void end_text() { short_cells_ = 0; }
  void expect_blank_runs(bool expected) { has_blank_runs_ = expected; }
  // This has to follow each change of the header.
  void bind_columns();
  // Decides how the cells of each column are read, by the first row and the text `ahead` of it (column_survey.h).
  // `is_whole_table` says that nothing else follows.
  void find_kinds(vm::Fibril& fibril, std::string_view first_row, std::string_view ahead, bool is_whole_table);
  // `typed` decides by all cells of a column, so it does not matter how the first ones were read.
  void expect_typed() { is_for_typed_ = true; }
  bool kinds_have_changed() const { return kinds_have_changed_; }
  TableCells& cutter() { return cutter_; }
  const TableForm& form() const { return cutter_.form(); }
  bool has_plain_cells() const {
    return has_plain_numbers() && !options_.said.is_formatted && options_.said.missing.empty();
  }

  // Reads a row that the cutter has found last, if its cells are known, as many as the columns, in UTF-8, and right.
  // Otherwise it returns false, and `read` has to look at the row. REQUIRES: has_plain_cells.
  bool read_usual(std::string_view record);
  // Returns whether `read` will look at the text ahead of this row.
  bool looks_ahead(std::string_view record) const { return cutter_.has_first_backslash(record); }
  // This has to come before any other use of a record that read_usual has not read. Returns false if the report has a
  // fault.
  bool check_encoding(std::string_view record);
  // Returns false if the report has a fault. `is_row` is cleared for a line without cells, and for a comment.
  bool read(vm::Fibril& fibril, std::string_view record, std::string_view ahead, bool& is_row);
  bool read_empty_row();
  bool was_short_row() const { return short_cells_ > 0 && short_row_ == report_.row(); }  // It is about the last one.
  // Reports what was odd about the cells of the row that was just read.
  void finish_row(vm::Fibril& fibril) {
    if (has_odd_cell_ || !doubtful_.empty()) [[unlikely]]
      report_odd_cells(fibril);
  }

  std::span<const Cell> cells() const { return cells_; }  // There is one for each column of the shape.
  vm::Slot make_row(vm::Heap& heap) const;
  // These three are for the rows of a block. REQUIRES: the header is dynamic.
  void begin_block(CellBlock& block);
  void copy_cells_to(CellBlock& block) const;  // They are those of the row that was just read.
  // This is like read_usual, but writes to the block. It also returns false if there is anything to report.
  bool read_usual_to(std::string_view record, CellBlock& block);

  // This is what it knows about the text at hand.
  struct Memory {
    TableForm form;
    TableCells::Memory cutter;
    std::uint8_t unused = 0;  // Checkpoints have this byte.
    bool is_for_typed = false;
    std::vector<std::string> skipped;  // TableState encodes it.
    auto fields() { return std::tie(form, cutter.first, cutter.second, unused, is_for_typed); }
    bool operator==(const Memory&) const = default;
  };
  Memory memory() const { return {form(), cutter_.memory(), 0, is_for_typed_, skipped_}; }
  void remember(const Memory& memory);  // REQUIRES: the header is known.

 private:
  struct Target {
    std::size_t number;  // This counts the columns of the text.
    Column* column;
    Cell* cell;
  };

  bool has_plain_numbers() const { return form().decimal == '.' && !form().has_groups; }
  void bind_used_columns();
  bool is_used(const Column& column) const;
  bool has_sparse_rows() const { return options_.filled || options_.needed; }
  void skip_silent_columns(std::span<const ColumnSurvey> surveys);
  bool has_usual_form(std::string_view record) const;
  bool has_new_code(std::string_view record) const;
  void begin_row(std::string_view record);
  template <class Read>
  bool read_cut_row(std::string_view record, std::span<const Target> targets, Read read);
  bool may_be_several_rows(std::string_view record) const;
  bool read_cell_by_cell(vm::Fibril& fibril, std::string_view record, bool& is_row);
  std::uint64_t figures_in(std::string_view record) const;
  bool fill_short_row(std::string_view record, std::size_t count, bool& is_row);
  bool refuse_count(std::string_view record, std::size_t count, bool& is_row);
  bool put(const Column& column, std::string_view text, Cell& cell);
  // Reads a number with a decimal comma as if a point stood there, or one with marks between thousands.
  bool put_figure(const Column& column, std::string_view text, Cell& cell);
  // A code or string that comes later changes how a column is read from its row on. Odd cells among numbers also get
  // their origin.
  void report_odd_cells(vm::Fibril& fibril);
  void note_kind_of(vm::Fibril& fibril, Column& column, const Cell& cell);
  // Returns whether values were read before in a way that does not suit the strings that have now appeared.
  bool add_holds(Column& column, Column::Holds more);

  const TableOptions& options_;
  TableHeader& header_;
  TableReport& report_;
  TableCells cutter_{TableForm(), false};
  std::uint64_t short_row_ = 0;  // This is the number of the last row that was padded, and of its cells.
  std::size_t short_cells_ = 0;
  std::uint64_t short_figures_ = 0;
  bool has_blank_runs_ = false;
  bool has_surveyed_ = false;  // find_kinds has seen a text.
  bool kinds_have_changed_ = false, is_for_typed_ = false;
  std::vector<std::string> skipped_;  // These columns are not needed and cannot cause a warning. They are sorted.

  std::vector<Target> targets_;  // These are the columns of the text that are columns of the shape.
  // If the program looks at some columns only, a row is a narrow record of them. The others are searched for codes.
  std::vector<Target> used_, unused_;
  std::uint64_t unused_bits_ = 0;  // These two find the first of `unused_` by their numbers.
  std::array<std::uint8_t, 64> unused_places_{};
  const types::Type* narrow_type_ = nullptr;
  std::vector<const Cell*> narrow_cells_;
  std::vector<std::uint32_t> filled_;     // These are the columns of the shape that a sparse row has cells in.
  std::vector<const Cell*> block_cells_;  // A block gets these. Those of `used_` come first.
  std::vector<std::uint32_t> block_fields_;
  std::vector<Cell> cells_;
  bool is_cut_ = false, has_odd_cell_ = false;
  std::vector<std::string> origins_;
  std::string numbers_, number_text_;  // These are cells with a decimal comma, written with a point.
  std::string_view doubtful_;          // This one of them may be either of two numbers.
};

}  // namespace m31::words
