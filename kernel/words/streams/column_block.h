// ColumnBlock: some rows of one file, as a typed loop reads them (kernel/code/typed). It belongs to a reader, and is
// valid until that reads on.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "kernel/code/typed/cell_words.h"
#include "kernel/words/streams/row_shape.h"

namespace m31::words {

using ColumnGuess = code::RowLayout::Column;

class ColumnBlock {
 public:
  static constexpr std::size_t small_text_bytes = 512, small_cell_bytes = small_text_bytes + 128;

  virtual const types::Type* row_type() const = 0;
  virtual std::size_t row_count() const = 0;
  virtual std::int64_t line_of(std::size_t row) const = 0;
  virtual ColumnGuess guess(std::size_t field) const = 0;
  virtual void write_words(std::size_t field, ColumnGuess wanted,
                           vm::Slot* to) const = 0;  // It writes one for each row.
  // These two return exactly what the reader would have made. They may collect.
  virtual vm::Slot make_row(vm::Heap& heap, std::size_t row) const = 0;
  virtual vm::Slot make_cell(vm::Heap& heap, std::size_t field, std::size_t row) const = 0;
  // Returns null if only make_cell can express it. `room` may be used for the result.
  virtual const Cell* find_cell(std::size_t field, std::size_t row, Cell& room) const = 0;
  virtual bool is_blank(std::size_t /*field*/) const { return false; }  // It is known that all cells are None.
  // Returns the format of a column's Floats, if it is known that they all have the same one.
  virtual std::optional<data::CellFormat> format_of_reals(std::size_t /*field*/) const { return std::nullopt; }
  // Returns whether make_cell needs no other memory than `small_cell_bytes` of the heap.
  virtual bool is_small(std::size_t field, std::size_t row) const = 0;

 protected:
  ~ColumnBlock() = default;
};

// These return the odd word unless the text has the form 2026-01-31, or 2026-01-31 12:30:00 with a blank or a T.
std::uint64_t word_of_spelt_day(std::string_view text);
std::uint64_t word_of_spelt_time(std::string_view text);
std::uint64_t word_of_midnight(std::int64_t day);
ColumnGuess guess_for(const Cell& cell);

inline std::uint64_t number_word_of(std::int64_t whole) {
  const bool is_exact = whole >= -code::exact_int_max && whole <= code::exact_int_max;
  return is_exact ? std::bit_cast<std::uint64_t>(static_cast<double>(whole)) : code::odd_float_word;
}

// A number that keeps its text may be a label, which does not equal every cell with the same value.
[[gnu::always_inline]] inline std::uint64_t word_of(const Cell& cell, ColumnGuess wanted) {
  using enum code::CellKind;
  const auto is = [&](Cell::State state) { return cell.state == state && !data::keeps_text(cell.format); };
  switch (wanted.kind) {
    case boolean:
      return is(Cell::State::boolean) ? static_cast<std::uint64_t>(cell.integer) : code::odd_word;
    case integer:
      return is(Cell::State::integer) && cell.format == wanted.int_format ? static_cast<std::uint64_t>(cell.integer)
                                                                          : code::odd_word;
    case number:
      if (is(Cell::State::integer)) return number_word_of(cell.integer);
      [[fallthrough]];
    case real:
      return is(Cell::State::real) ? std::bit_cast<std::uint64_t>(cell.real) : code::odd_float_word;
    case text:
      return cell.state == Cell::State::text ? code::TextWord::of(cell.text, cell.format) : code::odd_word;
    case date_text:
    case time_text:
      if (cell.state != Cell::State::text || cell.format != data::plain_cell) return code::odd_word;
      return wanted.kind == date_text ? word_of_spelt_day(cell.text) : word_of_spelt_time(cell.text);
    default:
      return code::odd_word;
  }
}

}  // namespace m31::words
