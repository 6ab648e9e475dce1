#include "kernel/dataflow/partitions/table_limits.h"

#include <catch2/catch.hpp>

namespace {

using m31::dataflow::TableLimits;

// Returns how many groups go to partitions if the keys come round in a cycle.
std::uint64_t moved_groups(std::uint64_t key_count, std::uint64_t row_count) {
  constexpr std::uint64_t step = 512;
  TableLimits limits;
  std::uint64_t moved = 0;
  for (TableLimits::Size size; size.rows < row_count; size.rows += step) {
    size.entries = std::min(size.entries + step, key_count);
    if (!limits.is_too_large(size)) continue;
    limits.was_emptied(size);
    moved += size.entries;
    size.entries = 0;
  }
  return moved;
}

}  // namespace

TEST_CASE("a table of few keys is never moved") { CHECK(moved_groups(90'000, 100'000'000) == 0); }

TEST_CASE("keys that do not repeat all go to partitions") { CHECK(moved_groups(10'000'000, 10'000'000) > 9'990'000); }

TEST_CASE("the partitions of keys that repeat do not grow with the input") {
  for (const std::uint64_t key_count : {300'000, 1'000'000, 5'000'000})
    CHECK(moved_groups(key_count, 1'000'000'000) < 40 * key_count);
}
