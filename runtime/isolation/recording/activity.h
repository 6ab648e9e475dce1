// Activity: when each node ran turns and splits during the last few seconds, for the rates and the timeline of `top`.
// It is always kept, so work that follows closely on other work is joined into one stretch.
//
// Thread: any.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <string>
#include <string_view>

namespace m31::runtime {

class Activity {
 public:
  static constexpr std::uint64_t kept_ns = 10'000'000'000;

  struct Stretch {
    std::uint64_t begin_ns = 0, end_ns = 0;
    std::uint64_t count = 0;
    // These are sums over its turns: the time for which they ran by the clock, and the processor time that they got.
    std::uint64_t elapsed_ns = 0, busy_ns = 0;
  };
  struct Lanes {
    std::deque<Stretch> turns, splits;
  };
  using ByNode = std::map<std::string, Lanes, std::less<>>;

  void add_turn(std::string_view node, const Stretch& turn) { add(node, &Lanes::turns, turn); }
  void add_split(std::string_view node, const Stretch& split) { add(node, &Lanes::splits, split); }
  ByNode recent() const;  // It may include older stretches of nodes that have been idle since.

 private:
  void add(std::string_view node, std::deque<Stretch> Lanes::*lane, const Stretch& stretch);

  mutable std::mutex mutex_;
  ByNode nodes_;
};

// BusyTime: joins the slices of one processor, so that the shared Activity is only locked a few times a second.
class BusyTime {
 public:
  void add(std::uint64_t begin_ns, std::uint64_t end_ns, Activity& activity) {
    if (begin_ns > end_ns_ + gap_ns_max || begin_ns > begin_ns_ + stretch_ns_max) {
      report(activity);
      begin_ns_ = begin_ns;
    }
    end_ns_ = end_ns;
  }

 private:
  static constexpr std::uint64_t gap_ns_max = 200'000, stretch_ns_max = 50'000'000;
  void report(Activity& activity) const;

  std::uint64_t begin_ns_ = 0, end_ns_ = 0;
};

}  // namespace m31::runtime
