// RowShape: what one row of a table (csv, or a line of JSON) is read as: a record of scalar columns. Readers fill cells by column, and a
// row becomes a value in one step, with no Datum between.
//
// Immutable once made; cells point into the reader's text.
#pragma once

#include <cstdint>
#include <expected>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "kernel/data/cell_format.h"
#include "kernel/data/moment_spelling.h"
#include "kernel/types/type.h"
#include "kernel/vm/heap.h"

namespace m31::words {

struct Cell {
  enum class State : std::uint8_t { absent, none, integer, real, boolean, text } state = State::absent;
  data::CellFormat format = 0;             // in an Any column of a table
  std::int64_t integer = 0;                // boolean too
  double real = 0;
  std::string_view text;
  const std::string* origin = nullptr;     // It is valid if the format has `cell_with_origin`.
};
// This bit of a Cell's format does not reach its box.
inline constexpr data::CellFormat cell_with_origin = 1 << 15;

struct Column {
  enum class Kind : std::uint8_t { integer, real, text, boolean, moment, any } kind = Kind::any;
  bool optional = false;                   // T?
  bool is_code = false;                    // Any: all cells are texts, as there are some that look like numbers and are none (01001)
  bool is_mixed = false;                   // Any: it holds strings, so its numbers are labels (cell_format.h).
  // Any: this is what its cells hold, apart from missing ones. It decides whether those count as None.
  enum class Holds : std::uint8_t { nothing, numbers, moments, booleans, strings, last = strings } holds = Holds::nothing;
  // Any: the reader still wants to hear of so many missing cells and strings among its numbers.
  std::uint8_t watched_gaps = 0, watched_strings = 0;
  mutable data::DayOrder order = data::DayOrder::unknown;   // The first date that has only one order settles it.
  bool* met_odd_cell = nullptr;            // It is set for such a cell, for the first value, and for a code where is_code is not set.
  std::string_view name;
  const types::Type* type = nullptr;       // of the value that is boxed when it is optional

  auto fields() { return std::tie(is_code, is_mixed, holds, watched_gaps, watched_strings, order); }   // The row's type gives the others.
  // Returns whether they read cells alike.
  bool operator==(const Column& other) const {
    const auto what_matters = [](const Column& c) { return std::tie(c.name, c.type, c.optional, c.is_code, c.is_mixed, c.holds, c.watched_gaps, c.watched_strings, c.order); };
    return what_matters(*this) == what_matters(other);
  }
};

class RowShape {
 public:
  // The message says why the type is no row of scalars.
  static std::expected<RowShape, std::string> of(const types::Type* row);

  static RowShape of_cells(std::span<const std::string> names);   // Each column is an Any.
  bool operator==(const RowShape&) const = default;
  void write_to(std::string& bytes) const;                        // These two are for kernel/data/codec.h.
  bool read_from(std::string_view& bytes);

  const types::Type* type() const { return type_; }
  std::span<const Column> columns() const { return columns_; }
  std::span<Column> columns() { return columns_; }
  int find(std::string_view name) const;   // -1: none

  // REQUIRES: each cell was accepted for its column. May collect.
  vm::Slot make(vm::Heap& heap, std::span<const Cell> cells) const;

 private:
  const types::Type* type_ = nullptr;
  std::vector<Column> columns_;
};

// Of the cell's value; none when there is nothing.
types::TypeKind kind_of(const Cell& cell);
// The value as an Any. May collect.
vm::Slot boxed_cell(vm::Heap& heap, const Cell& cell);

// A cell for a column: an Int fits a Float column, None (or absence) an optional one. False when it does not fit.
bool accept(const Column& column, Cell& cell);
// What is expected and found, for a message.
std::string misfit(const Column& column, const Cell& cell);
// Says what would read this text, starting with "; ". It may be empty.
std::string cell_advice(const Column& column, std::string_view text);
// Returns the value of a cell that the column has accepted, without a box. May collect.
vm::Slot cell_value(vm::Heap& heap, const Column& column, const Cell& cell);

// Text of a table as a cell of the column: numbers, True/False, text; what stands for a missing one is None where that is allowed. In an Any column
// the cell knows how it was written.
bool read_cell(const Column& column, std::string_view text, Cell& cell);
// The same for a number such as $1,250 or 12%. Returns false for anything else.
bool read_formatted_cell(const Column& column, std::string_view text, char decimal, Cell& cell);

}  // namespace m31::words
