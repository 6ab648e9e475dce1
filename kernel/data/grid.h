// Grid: as much of a table as a person sees at once, on a terminal or in a notebook (docs/guides/shell.md). Pure.
#pragma once

#include <optional>

#include "kernel/data/columns.h"
#include "kernel/data/table_settings.h"

namespace m31::data {

// What a session has asked for with shell.tables.
struct GridLimits {
  std::size_t width = SIZE_MAX;
  std::size_t whole_rows = SIZE_MAX;  // so many are all shown
  std::size_t rows = SIZE_MAX;        // of more, the first and the last
  std::size_t all_rows = 0;           // if the value holds only the first and last ones itself
  TableSettings settings;
  bool quotes_strings = false;  // that are whole rows
};

struct Grid {
  struct Cell {
    std::string text;  // of a number with blanks behind it, so that the points of a column align
    bool is_dim = false;
  };
  struct Column {
    std::string name;
    std::vector<Cell> cells;
    std::size_t width = 0;
    bool is_right = false, may_cut = false;
  };
  std::vector<Column> columns;
  bool has_names = false;
  bool has_cells = false;  // its rows are records, tuples or entries
  std::string count;       // empty: nothing is left out
};

Grid make_grid(Typed rows, const GridLimits& limits);
std::string grid_text(const Grid& grid, bool has_color = false, std::size_t width = SIZE_MAX);

// Replaces the spaces at its ends with middle dots, because "East" and " East" would look the same.
std::string with_visible_ends(std::string text);

// A text of several lines as they stand, without what a terminal would take for commands. Nothing: it has one line.
std::optional<std::string> as_lines(std::string_view text);

}  // namespace m31::data
