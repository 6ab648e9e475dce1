#include "kernel/dataflow/splits/row_range_sizes.h"

#include <catch2/catch.hpp>

namespace {

using m31::dataflow::RowRangeSizes;
using enum RowRangeSizes::Items;

constexpr std::uint64_t row_group = 100'000'000, plenty_of_groups = 1000 * row_group;

RowRangeSizes after_sample(std::uint64_t busy_ns_per_byte) {
  RowRangeSizes sizes;
  const std::uint64_t bytes = sizes.for_owner(plenty_of_groups);
  sizes.owner_read({.bytes = bytes, .read_ns = 90'000'000, .decoded_bytes = bytes, .busy_ns = busy_ns_per_byte * bytes},
                   row_group);
  return sizes;
}

}  // namespace

TEST_CASE("a slow server is no reason to cut a row group") {
  RowRangeSizes sizes = after_sample(2);
  for (int i = 0; i < 10; ++i) {
    const std::uint64_t bytes = sizes.for_mapper(plenty_of_groups, 50, reduced);
    REQUIRE(bytes >= row_group);
    REQUIRE(bytes < 2 * row_group);
    sizes.committed({.bytes = bytes, .read_ns = 30'000'000'000, .busy_ns = bytes});
  }
}

TEST_CASE("a row group is cut for a slow function, and for many items") {
  CHECK(after_sample(1000).for_mapper(row_group, 2, reduced) < row_group / 100);
  RowRangeSizes sizes = after_sample(2);
  CHECK(sizes.for_mapper(plenty_of_groups, 2, given) < row_group / 50);
  sizes.committed({.bytes = 1'000'000, .result_bytes = 100, .read_ns = 1'000'000, .decoded_bytes = 1'000'000});
  CHECK(sizes.for_mapper(plenty_of_groups, 2, given) >= row_group);
  CHECK(sizes.for_mapper(plenty_of_groups, 2, held) < row_group / 50);
}
