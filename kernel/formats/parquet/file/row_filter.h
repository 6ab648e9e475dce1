// RowFilter: applies the conditions of a flow to one file, first to the statistics of its row groups, and then to its
// cells. It stops at a condition that may raise an error or a warning, because no later one may hide that.
#pragma once

#include <span>
#include <vector>

#include "kernel/formats/parquet/file/batch_writer.h"
#include "kernel/formats/parquet/file/cell_test.h"

namespace m31::parquet {

class RowFilter {
 public:
  // It can only test the columns that are read. They have to outlive it.
  RowFilter(std::span<const data::RowCondition> conditions, std::span<const OutputColumn> columns);

  void mark_leaves(std::vector<bool>& is_tested) const;
  bool may_pass(const RowGroup& group) const;
  // Clears the flag of each row that fails.
  void apply(std::span<const LeafCells> by_leaf, std::span<std::uint8_t> passes) const;

 private:
  // It has either a test or alternatives. With neither, it is unknown.
  struct Step {
    std::optional<CellTest> test;
    std::vector<RowFilter> alternatives;
  };
  // Both return whether later conditions can be used.
  bool test_group(const RowGroup& group, bool& may_pass) const;
  bool test_rows(std::span<const LeafCells> by_leaf, std::span<std::uint8_t> passes) const;

  std::vector<Step> steps_;
};

}  // namespace m31::parquet
