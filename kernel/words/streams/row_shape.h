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
#include "kernel/data/column_kind.h"
#include "kernel/types/type.h"
#include "kernel/vm/heap.h"

namespace m31::words {

struct Cell {
  enum class State : std::uint8_t { absent, none, integer, real, boolean, text, moment } state = State::absent;
  data::CellFormat format = 0;             // in an Any column of a table
  std::uint32_t moment_type = 0;           // This is the id of time.Date or time.Time.
  std::int64_t integer = 0;                // A Bool is here too, as are the days of a date and the nanoseconds of a time.
  double real = 0;                         // A time has its UTC offset in seconds here, or NaN.
  std::string_view text;
  const std::string* origin = nullptr;     // It is valid if the format has `cell_with_origin`.
};
// This bit of a Cell's format does not reach its box.
inline constexpr data::CellFormat cell_with_origin = 1 << 15;

struct Column {
  enum class Kind : std::uint8_t { integer, real, text, boolean, moment, any } kind = Kind::any;
  bool optional = false;                   // T?
  data::KindOfColumn cells;                  // An Any is read by this. A declared number only takes its notation.
  std::uint8_t origins_given = 0;          // So many strings among numbers have learnt where they were read.
  mutable data::DayOrder order = data::DayOrder::unknown;   // The first declared date that has only one order settles it.
  std::string_view name;
  const types::Type* type = nullptr;       // of the value that is boxed when it is optional. An Any may have that of its moments.

  // The row's type and the options of the reader give the others.
  bool operator==(const Column& other) const { return name == other.name && origins_given == other.origins_given && order == other.order; }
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

}  // namespace m31::words
