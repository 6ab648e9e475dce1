// ArrowColumn: converts the cells that m31-duck was sent to the form that their column has in the end, and keeps them
// in the buffers of an Arrow array.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "kernel/data/batch_table.h"
#include "runtime/sidecars/plugins/duck/sent_cells.h"

namespace m31::duck {

class ArrowColumn {
 public:
  explicit ArrowColumn(const data::BatchTable::Column& column) : column_(column) {}
  // Returns its type in the notation of Arrow's C data interface.
  static std::string format_of(const data::BatchTable::Column& column);

  void clear();
  // Adds so many rows of a batch, which has these cells for the column. Throws Error.
  void add(std::span<const SentCells> all, std::size_t first, std::size_t count);
  std::span<const void*> buffers();  // They are valid until the next change.
  std::int64_t null_count() const;
  std::size_t size_bytes() const { return numbers_.size() + text_.size(); }

 private:
  struct Rows {
    std::size_t first, count;
  };
  bool takes(const SentCells& cells) const;
  void set_valid(const SentCells& cells, Rows rows);
  template <class Number, class Make>
  void convert(const SentCells& cells, Rows rows, Make make);
  void add_numbers(const SentCells& cells, Rows rows);
  template <class Digits>
  void add_decimals(const SentCells& cells, Rows rows);
  void add_strings(std::span<const SentCells> all, Rows rows);

  const data::BatchTable::Column& column_;
  std::size_t rows_ = 0;
  std::vector<std::uint8_t> valid_;
  std::string numbers_, text_;  // The numbers of strings are their offsets.
  std::array<const void*, 3> buffers_{};
};

}  // namespace m31::duck
