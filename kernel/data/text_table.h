// Rows and columns as aligned text: numbers to the right, columns that have names under them, each line ended by \n. All of them, with all digits:
// what the word `table` gives. Pure.
//
// Widths are known when all rows are, so a table is made in two passes: rows are added cell by cell, then lines are written one by one. Who may
// be interrupted stops between two of either.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/base/growing_bytes.h"
#include "kernel/data/columns.h"

namespace m31::data {

class TextTable {
 public:
  void begin_row() { column_ = 0; }
  void add_text(std::string_view text);  // a String's
  void add_int(std::int64_t number);
  void add(Typed cell);
  void add(std::string_view shown, bool is_number);      // on one line
  void add_none() { note(0, 0, true); }  // the row has no such cell
  void end_row() { ends_.push_back(cells_.size()); }
  std::size_t row_count() const { return ends_.size(); }
  std::size_t bytes() const;             // that it takes

  // When all rows are there: names of the columns, if they have any.
  void finish(std::span<const std::string> names);
  // Appends the next line, that of the names first; false: there are no more. REQUIRES: finished.
  bool write_line(std::string& to);

 private:
  struct Cell {
    std::size_t bytes, width;
  };
  struct Column {
    std::size_t width = 0;
    bool is_right = true;
  };
  void note(std::size_t bytes, std::size_t width, bool is_number);
  void write_cells(std::string_view& text, const Cell* from, const Cell* to, std::string& line) const;

  words::GrowingBytes text_;             // of all cells
  std::vector<Cell> cells_;
  std::vector<std::size_t> ends_;        // of rows, in cells_
  std::vector<Column> columns_;
  std::size_t column_ = 0;               // of the next cell
  std::string names_;
  std::vector<Cell> name_cells_;
  bool has_names_ = false;
  std::size_t next_row_ = 0, next_byte_ = 0;
};

}  // namespace m31::data
