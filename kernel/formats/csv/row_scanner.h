// RowScanner: reads the cells of one row of a table at a time, for the columns that a TableHeader has.
//
// row_scanner.cc has the reading of rows, and row_binding.cc how each column is read.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/base/utf8.h"
#include "kernel/formats/csv/table_header.h"
#include "kernel/words/streams/cell_block.h"
#include "kernel/words/streams/cell_reading.h"

namespace m31::formats {

class RowScanner {
 public:
  RowScanner(const TableOptions& options, TableHeader& header, TableReport& report)
      : options_(options), header_(header), report_(report) {}
  RowScanner(const RowScanner&) = delete;

  void begin_text(const TableForm& form);
  void end_text() { short_cells_ = 0; }
  void expect_blank_runs(bool expected) { has_blank_runs_ = expected; }
  bool has_blank_runs() const { return has_blank_runs_; }
  // This has to follow each change of the header or of the kinds.
  void bind_columns();
  // This has to follow that before a row is read. It fills the columns that are keys of the folders of the text.
  void bind_keys(const vm::ChunkSource& source) {
    if (!std::exchange(has_keys_bound_, true)) fill_key_cells(source);
  }
  bool is_used(const words::Column& column) const;
  // From now on, the cells are only added to this survey, and the rows are empty. REQUIRES: nothing is bound.
  void survey_into(TableSurvey& survey) { survey_ = &survey; }
  std::uint64_t surveyed_bytes() const { return surveyed_bytes_; }
  TableCells& cutter() { return cutter_; }
  const TableForm& form() const { return cutter_.form(); }
  bool has_plain_cells() const { return options_.said.missing.empty(); }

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
  const words::Column* misfit_column() const { return misfit_; }  // After `read` has failed, a cell of it is the cause.
  bool read_empty_row();
  bool was_short_row() const { return short_cells_ > 0 && short_row_ == report_.row(); }  // It is about the last one.
  void finish_row() {
    if (!watched_.empty()) [[unlikely]]
      give_origins();
  }

  std::span<const words::Cell> cells() const { return cells_; }  // There is one for each column of the shape.
  vm::Slot make_row(vm::Heap& heap) const;
  // These three are for the rows of a block. REQUIRES: the header is dynamic.
  void begin_block(words::CellBlock& block);
  void copy_cells_to(words::CellBlock& block) const;  // They are those of the row that was just read.
  // This is like read_usual, but writes to the block. It also returns false if finish_row has work to do.
  bool read_usual_to(std::string_view record, words::CellBlock& block);

  // This is what it knows about the text at hand.
  struct Memory {
    TableForm form;
    TableCells::Memory cutter;
    std::pair<std::uint8_t, bool> unused;  // Checkpoints have these.
    auto fields() { return std::tie(form, cutter.first, cutter.second, unused.first, unused.second); }
    bool operator==(const Memory&) const = default;
  };
  Memory memory() const { return {form(), cutter_.memory()}; }
  void remember(const Memory& memory);  // REQUIRES: the header is known.

 private:
  struct Target {
    std::size_t number;  // This counts the columns of the text.
    words::Column* column;
    words::Cell* cell;
  };

  void bind_kind(words::Column& column) const;
  void bind_surveys();
  void fill_key_cells(const vm::ChunkSource& source);
  void bind_used_columns();
  bool has_usual_form(std::string_view record) const;
  bool has_quote_at(std::string_view record, std::size_t at) const {
    return record.substr(form().is_padded ? std::min(record.find_first_not_of(' ', at), record.size()) : at)
        .starts_with('"');
  }
  bool is_short_remark(std::string_view record) const {
    return is_remark(record, form()) &&
           std::cmp_not_equal(std::ranges::count(record, form().separator) + 1, header_.width());
  }
  bool survey_row(std::string_view record);
  template <class Read>
  bool read_cut_row(std::string_view record, std::span<const Target> targets, Read read);
  bool may_be_several_rows(std::string_view record) const;
  bool read_cell_by_cell(vm::Fibril& fibril, std::string_view record, bool& is_row);
  std::uint64_t figures_in(std::string_view record) const;
  bool fill_short_row(std::string_view record, std::size_t count, bool& is_row);
  bool refuse_count(std::string_view record, std::size_t count, bool& is_row);
  bool put(const words::Column& column, std::string_view text, words::Cell& cell, bool is_quoted) const;
  bool refuse_cell(const words::Column& column, const words::Cell& cell);
  void give_origins();  // The first strings among numbers learn their place, so that the error of a sum can name it.

  const TableOptions& options_;
  TableHeader& header_;
  TableReport& report_;
  TableCells cutter_{TableForm(), false};
  std::uint64_t short_row_ = 0;  // This is the number of the last row that was padded, and of its cells.
  std::size_t short_cells_ = 0;
  std::uint64_t short_figures_ = 0;
  bool has_blank_runs_ = false;
  const words::Column* misfit_ = nullptr;
  TableSurvey* survey_ = nullptr;
  std::vector<data::ColumnSurvey*> surveys_;  // There is one for each column of the text.
  std::uint64_t surveyed_bytes_ = 0;

  std::vector<Target> targets_;  // These are the columns of the text that are columns of the shape.
  // If the program looks at some columns only, a row is a narrow record of them.
  std::vector<Target> used_, watched_;
  const types::Type* narrow_type_ = nullptr;
  std::vector<const words::Cell*> narrow_cells_;
  std::vector<std::uint32_t> filled_;            // These are the columns of the shape that a sparse row has cells in.
  std::vector<const words::Cell*> block_cells_;  // A block gets these. Those of `used_` come first.
  std::vector<std::uint32_t> block_fields_;
  std::vector<words::Cell> cells_;
  bool is_cut_ = false, has_keys_bound_ = false;
  std::vector<data::FolderKey> keys_;  // Their cells point into them.
  std::vector<std::string> origins_;
};

}  // namespace m31::formats
