// ResultPolling: whether an idle processor polls for the result of a turn instead of sleeping. Waking a halted core
// takes longer than a short turn, and a round trip wakes nine threads; none of them waits for a core that polls.
#pragma once

#include <algorithm>
#include <cstdint>

namespace m31::runtime {

class ResultPolling {
 public:
  static constexpr std::uint64_t round_trip_ns_max = 1'000'000, pause_ns = 100'000'000;

  void turn_left(std::uint64_t now_ns) {
    const bool pays = round_trip_ns_ <= round_trip_ns_max && now_ns >= paused_until_ns_;
    until_ns_ = pays ? now_ns + std::min(4 * round_trip_ns_, round_trip_ns_max) : 0;
  }
  void turn_came_back(std::uint64_t round_trip_ns) {
    round_trip_ns_ = round_trip_ns;
    until_ns_ = 0;
  }
  // Who yields to a busy thread waits out its time slice, where a sleeper would have been let in at once.
  void yielded(std::uint64_t from_ns, std::uint64_t to_ns) {
    if (to_ns - from_ns > round_trip_ns_max) paused_until_ns_ = to_ns + pause_ns;
  }
  bool polls(std::uint64_t now_ns) const { return now_ns < until_ns_; }

 private:
  std::uint64_t round_trip_ns_ = 0, until_ns_ = 0, paused_until_ns_ = 0;
};

}  // namespace m31::runtime
