// RowScan: reads some columns of a Parquet file, a batch of rows at a time. It decodes the columns that its filter
// tests first, and passes over the pages of the others while no row is left.
#pragma once

#include <array>
#include <deque>
#include <memory>
#include <vector>

#include "kernel/data/column_batch.h"
#include "kernel/formats/parquet/file/deleted_rows.h"
#include "kernel/formats/parquet/file/leaf_reader.h"
#include "kernel/formats/parquet/file/row_filter.h"

namespace m31::parquet {

struct RowSpan {
  std::uint64_t begin = 0, end = UINT64_MAX;
};

class RowScan {
 public:
  struct Order {
    std::vector<OutputColumn> columns;
    RowSpan rows;
    std::span<const data::RowCondition> conditions;
    DeletedRows deleted;
    data::BatchTag tag = data::BatchTag::rows;
  };
  enum class Step : std::uint8_t { rows, again, lacks_bytes, end };

  // The file and the budget have to outlive it.
  RowScan(std::shared_ptr<const Footer> footer, FileBytes& file, Budget& budget, Order order);
  RowScan(const RowScan&) = delete;

  // After `rows`, the next three describe those. After `end`, they describe no rows.
  Step next();
  std::size_t row_count() const { return is_filtered_ ? kept_count_ : held_rows_; }
  std::span<const LeafCells> cells() const { return cells_; }  // There is an item for each leaf of the file.
  std::string batch(std::string_view file_name) const;

 private:
  struct Leaf {
    std::size_t number;
    LeafReader reader;
    LeafCells taken;
  };

  void expect_reads(FileBytes& file) const;
  void begin_group();
  Step fill(std::span<Leaf> leaves, std::size_t& rows);
  void take_cells(std::span<Leaf> leaves, std::size_t rows);
  void select_rows(std::size_t rows);
  void take_batch(std::size_t rows);

  const std::shared_ptr<const Footer> footer_;
  const std::vector<OutputColumn> columns_;
  const RowSpan span_;
  const RowFilter filter_;
  const DeletedRows deleted_;
  const data::BatchTag tag_;
  std::vector<Leaf> leaves_;  // The tested ones come first.
  std::size_t tested_count_ = 0;
  std::deque<const RowGroup*> groups_;  // These have yet to be begun.
  std::uint64_t row_ = 0, group_end_ = 0;

  std::vector<LeafCells> cells_;
  std::size_t held_rows_ = 0, kept_count_ = 0, batch_bytes_ = 0;
  bool is_filtered_ = false;
  std::array<std::uint16_t, data::batch_rows_max + 1> kept_{};  // These are counted from `row_`.
};

}  // namespace m31::parquet
