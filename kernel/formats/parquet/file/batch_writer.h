// Writes decoded cells in the form of kernel/data/column_batch.h.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "kernel/formats/parquet/file/leaf_cells.h"

namespace m31::parquet {

// One value of a primitive field, in the form of LeafCells.
struct Constant {
  std::int64_t number = 0;
  std::string bytes;
};

struct OutputColumn {
  Field field;
  bool is_blank = false;  // Only its name is written.
  std::optional<Constant> constant;
};

// Appends one record column. `by_leaf` has these rows of each leaf that the columns use.
void write_rows(std::span<const OutputColumn> columns, std::span<const LeafCells> by_leaf, std::size_t rows,
                std::string& to);

// Appends a column that has each of these numbers plus `first`.
void write_row_numbers(std::uint64_t first, std::span<const std::uint16_t> rows, std::string& to);

}  // namespace m31::parquet
