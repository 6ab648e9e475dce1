// Suspension: for how long the fibrils of a function form no group after one has not paid. Pure.
//
// Such attempts take at most a twentieth of the time, and less if they fail again.
#pragma once

#include <algorithm>
#include <cstdint>

#include "runtime/cluster/offload/placement.h"

namespace m31::runtime {

class Suspension {
 public:
  bool lasts(std::uint64_t now_ns) const { return now_ns < until_ns_; }
  void begin(std::uint64_t now_ns, std::uint64_t wasted_ns) {
    if (lasts(now_ns)) return;
    const std::uint64_t repeated_ns = now_ns < until_ns_ + length_ns_ ? 2 * length_ns_ : 0;
    length_ns_ = std::clamp(std::max(time_worth_checkpoint_ns(wasted_ns), repeated_ns), length_ns_min, length_ns_max);
    until_ns_ = now_ns + length_ns_;
  }

 private:
  static constexpr std::uint64_t length_ns_min = 50'000'000, length_ns_max = 60'000'000'000;

  std::uint64_t until_ns_ = 0, length_ns_ = 0;
};

}  // namespace m31::runtime
