// CellBlock: a ColumnBlock for a reader of text, which adds the Cells of one row after another.
#pragma once

#include <deque>
#include <span>
#include <string>
#include <vector>

#include "kernel/words/streams/column_block.h"

namespace m31::words {

class CellBlock final : public ColumnBlock {
 public:
  // Each row has a cell for each of `fields`, in that order. The other fields of `row_type` are None.
  void begin(const types::Type* row_type, std::span<const std::uint32_t> fields);
  bool is_full() const { return lines_.size() == capacity_; }
  Cell* next_cells() { return cells_.data() + lines_.size() * width_; }
  // Copies the strings of the next cells, unless they lie in text that lasts as long as the block.
  void keep_strings(std::string_view lasting = {});
  void add_row(std::int64_t line) { lines_.push_back(line); }

  const types::Type* row_type() const override { return row_type_; }
  std::size_t row_count() const override { return lines_.size(); }
  std::int64_t line_of(std::size_t row) const override { return lines_[row]; }
  ColumnGuess guess(std::size_t field) const override;
  void write_words(std::size_t field, ColumnGuess wanted, vm::Slot* to) const override;
  vm::Slot make_row(vm::Heap& heap, std::size_t row) const override;
  vm::Slot make_cell(vm::Heap& heap, std::size_t field, std::size_t row) const override;
  const Cell* find_cell(std::size_t field, std::size_t row, Cell&) const override;
  bool is_small(std::size_t field, std::size_t row) const override;

 private:
  const Cell& at(std::size_t field, std::size_t row) const;

  const types::Type* row_type_ = nullptr;
  std::size_t width_ = 0, capacity_ = 0;
  std::vector<std::uint32_t> fields_;
  std::vector<std::size_t> places_;  // Each field has its place among the cells of a row, or else `width_`.
  std::vector<Cell> cells_;
  std::vector<std::int64_t> lines_;
  std::deque<std::string> kept_;
};

}  // namespace m31::words
