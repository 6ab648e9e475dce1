// LoopTrips: a fibril that was sent to a node runs the body of a loop over a stream there, and comes back for each
// item. This decides whether those trips are worth it, so that a quick body costs little more than it does in the
// shell.
#pragma once

#include <algorithm>
#include <cstdint>

namespace m31::runtime {

class LoopTrips {
 public:
  // `busy_ns` is the fibril's processor time so far.
  bool are_suspended(std::uint64_t busy_ns) const { return busy_ns < suspended_until_ns_; }
  // Short slices let it leave early in the body. They grow, because the stages of the stream may compute for long.
  std::int64_t fuel_for_reading(std::int64_t most) { return fuel_ = std::min(2 * fuel_ + 1, most); }

  void note_trip(std::uint64_t computed_ns, std::uint64_t journey_ns, std::uint64_t busy_ns) {
    fuel_ = 0;
    wasted_ns_ += journey_ns;
    wasted_ns_ -= std::min(wasted_ns_, computed_ns);
    poor_trips_ = wasted_ns_ == 0 ? 0 : poor_trips_ + 1;
    if (wasted_ns_ < wasted_ns_max || poor_trips_ < poor_trips_max) return;
    suspended_until_ns_ = busy_ns + pause_factor * wasted_ns_;
    wasted_ns_ = poor_trips_ = 0;
  }

 private:
  static constexpr std::uint64_t wasted_ns_max = 50'000'000, poor_trips_max = 8, pause_factor = 20;

  std::int64_t fuel_ = 0;
  std::uint64_t wasted_ns_ = 0, poor_trips_ = 0, suspended_until_ns_ = 0;
};

}  // namespace m31::runtime
