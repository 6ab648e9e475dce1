// The constants that decide when a flow is worth splitting and when its data is worth moving. Tests pass other values,
// so that a small input takes the paths of a large one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>

namespace m31::vm {

struct SplitSizes {
  std::size_t fixed_bytes = 0;  // The first splits have this size. With 0, their sizes follow from measured times.
  unsigned cost_factor = 1;     // Each estimate of what splitting costs is multiplied by this.
  double patience_ns_per_byte_max = std::numeric_limits<double>::max();
  std::uint64_t splits_per_wrong_guess = UINT64_MAX;

  // A rate that was measured on a few bytes is mostly the cost of starting.
  static SplitSizes for_tests(std::size_t bytes) { return bytes > 0 ? SplitSizes{bytes, 0, 2000, 3} : SplitSizes(); }
};

struct TableSizes {
  std::uint64_t keys_max = UINT64_MAX;  // A table is moved to partitions at so many keys, if not earlier.
  std::uint64_t rows_between_reviews = 512;
  // A smaller index of a join is sent to the agents in less time than depots need to start.
  std::uint64_t sharded_bytes_min = std::uint64_t{4} << 20;
  std::uint64_t exchanged_sort_bytes_min = std::uint64_t{16} << 20;
  // An exchange also begins if the results of all splits together would have so many keys.
  std::uint64_t exchanged_words_min = 200'000, exchanged_keys_min = 1'000'000;
  std::uint64_t fetches_per_row_max = 1;  // After so many, the owner copies a sharded table.

  static TableSizes for_tests(std::size_t keys) {
    return keys > 0 ? TableSizes{keys, 1, 0, 0, 0, keys, 1 << 20} : TableSizes();
  }
};

}  // namespace m31::vm
