// Each epoch of a durable session numbers the entries of its log from `first` on, and begins with the saved entries of
// earlier epochs. An entry is identified across epochs by its origin, which is the number that it was first given.
#pragma once

#include <algorithm>
#include <cstdint>
#include <tuple>
#include <vector>

namespace m31::runtime {

struct EntryOrigins {
  struct Run {
    std::uint64_t origin = 0, count = 0;
    auto fields() { return std::tie(origin, count); }
  };
  std::uint64_t first = 0;
  std::vector<Run> saved;  // Their origins ascend, and are all below `first`.
  auto fields() { return std::tie(first, saved); }

  std::uint64_t origin_of(std::uint64_t number) const {
    std::uint64_t index = number - first;
    for (const Run& run : saved) {
      if (index < run.count) return run.origin + index;
      index -= run.count;
    }
    return number;
  }
  // Returns the number of the first entry whose origin is not below this one, which has to be of an earlier epoch.
  std::uint64_t number_from(std::uint64_t origin) const {
    std::uint64_t number = first;
    for (const Run& run : saved) number += std::min(origin - std::min(origin, run.origin), run.count);
    return number;
  }
};

}  // namespace m31::runtime
