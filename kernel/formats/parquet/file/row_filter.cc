#include "kernel/formats/parquet/file/row_filter.h"

#include <algorithm>

namespace m31::parquet {

RowFilter::RowFilter(std::span<const data::RowCondition> conditions, std::span<const OutputColumn> columns) {
  for (const data::RowCondition& condition : conditions) {
    Step& step = steps_.emplace_back();
    for (const auto& alternative : condition.alternatives) step.alternatives.emplace_back(alternative, columns);
    const auto column = std::ranges::find_if(columns, [&](const OutputColumn& each) {
      return each.field.name == condition.column && !each.is_blank && each.field.leaf;
    });
    if (condition.test < data::RowCondition::Test::any_of && column != columns.end())
      step.test = CellTest::of(condition, column->field);
    if (!step.test && step.alternatives.empty()) break;
  }
}

void RowFilter::mark_leaves(std::vector<bool>& is_tested) const {
  for (const Step& step : steps_) {
    if (const auto leaf = step.test.and_then(&CellTest::leaf)) is_tested[*leaf] = true;
    for (const RowFilter& alternative : step.alternatives) alternative.mark_leaves(is_tested);
  }
}

bool RowFilter::may_pass(const RowGroup& group) const {
  bool result = true;
  test_group(group, result);
  return result;
}

bool RowFilter::test_group(const RowGroup& group, bool& may_pass) const {
  return std::ranges::all_of(steps_, [&](const Step& step) {
    if (step.test) return step.test->apply(group, may_pass);
    if (step.alternatives.empty()) return false;
    bool are_known = true, may_any_pass = false;
    for (const RowFilter& alternative : step.alternatives) {
      bool may_this_pass = true;
      are_known &= alternative.test_group(group, may_this_pass);
      may_any_pass |= may_this_pass;
    }
    may_pass &= may_any_pass;
    return are_known;
  });
}

void RowFilter::apply(std::span<const LeafCells> by_leaf, std::span<std::uint8_t> passes) const {
  test_rows(by_leaf, passes);
}

bool RowFilter::test_rows(std::span<const LeafCells> by_leaf, std::span<std::uint8_t> passes) const {
  return std::ranges::all_of(steps_, [&](const Step& step) {
    if (step.test) return step.test->apply(by_leaf, passes);
    if (step.alternatives.empty()) return false;
    bool are_known = true;
    std::vector<std::uint8_t> passes_any(passes.size()), passes_this;
    for (const RowFilter& alternative : step.alternatives) {
      passes_this.assign_range(passes);
      are_known &= alternative.test_rows(by_leaf, passes_this);
      std::ranges::transform(passes_any, passes_this, passes_any.begin(), std::bit_or());
    }
    std::ranges::copy(passes_any, passes.begin());
    return are_known;
  });
}

}  // namespace m31::parquet
