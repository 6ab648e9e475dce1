// ResultWriter: writes the rows of a query to standard output, in batches.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "kernel/formats/python/column_builder.h"
#include "runtime/sidecars/plugins/db/connection.h"

namespace m31::db {

class ResultWriter {
 public:
  explicit ResultWriter(std::optional<Strings> used) : used_(std::move(used)) {}

  bool is_used(std::string_view column) const { return !used_ || data::may_be_used(column, *used_); }
  void begin(std::vector<Column> columns);
  const std::vector<Column>& columns() const { return columns_; }
  // Each row adds one value to each column for which this is not null.
  formats::ColumnBuilder* cells_of(std::size_t column) {
    auto& cells = cells_[column];
    return cells ? &*cells : nullptr;
  }
  void end_row(std::size_t size_bytes);
  void finish();

 private:
  void write_batch();

  const std::optional<Strings> used_;
  std::vector<Column> columns_;
  std::vector<std::optional<formats::ColumnBuilder>> cells_;
  std::uint64_t earlier_rows_ = 0;
  std::size_t rows_ = 0, size_bytes_ = 0;
};

}  // namespace m31::db
