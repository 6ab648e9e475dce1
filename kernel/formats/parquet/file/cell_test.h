// CellTest: one condition of a flow (kernel/data/row_condition.h), in terms of the values that a file stores. It may
// pass too many cells, but never too few.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "kernel/data/row_condition.h"
#include "kernel/formats/parquet/file/footer.h"
#include "kernel/formats/parquet/file/leaf_cells.h"

namespace m31::parquet {

class CellTest {
 public:
  // Returns nothing if the condition may raise an error or a warning for any cell. The column has to outlive it.
  static std::optional<CellTest> of(const data::RowCondition& condition, const Field& column);

  std::optional<std::size_t> leaf() const;  // Returns the one whose cells it needs, if there is one.

  // If the condition might raise an error or a warning for these cells, both return false and change nothing.
  bool apply(const RowGroup& group, bool& may_pass) const;
  bool apply(std::span<const LeafCells> by_leaf, std::span<std::uint8_t> passes) const;

 private:
  using Test = data::RowCondition::Test;
  using Part = data::RowCondition::Part;
  enum class Form : std::uint8_t { everything, any_value, numbers, strings };
  // Both ends belong to it. A real is represented by a number with the same order.
  struct Range {
    std::int64_t low = INT64_MIN, high = INT64_MAX;
    bool has(std::int64_t number) const { return number >= low && number <= high; }
  };

  CellTest(const Field& column, Test test) : column_(&column), test_(test) {}
  bool take_numbers(const data::RowCondition& condition);
  bool take_moment(const data::RowCondition& condition);
  bool take_part(const data::RowCondition& condition);
  void add_equal_values(__int128 first, __int128 last, bool is_exact);
  void require_usual_moments();

  std::int64_t ordered(std::int64_t number) const;
  bool may_have_number(Range range) const;
  bool may_have_string(std::string_view least, std::string_view greatest) const;
  void test_numbers(std::span<const std::int64_t> numbers, std::span<std::uint8_t> to) const;
  void test_strings(std::span<const std::string_view> strings, std::span<std::uint8_t> to) const;
  std::int64_t part_of(std::int64_t number) const;

  const Field* column_;
  Test test_;
  Form form_ = Form::everything;
  Part part_ = Part::whole;  // The ranges apply to this part, which repeats.
  std::vector<Range> ranges_;
  std::vector<std::string> strings_;  // These two are sorted.
  std::optional<Range> usual_;        // Any other value may cause an error or a warning.
};

}  // namespace m31::parquet
