// Polling: whether an idle thread polls for what it expects instead of sleeping. Waking a halted core takes longer than
// a short turn or a read of the store. It polls while the last wait was short, for a few times as long as that.
//
// Thread: one.
#pragma once

#include <algorithm>
#include <cstdint>
#include <thread>
#include <utility>

#include "runtime/base/concurrency/event_count.h"

namespace m31::runtime {

class Polling {
 public:
  explicit Polling(std::uint64_t wait_ns_max) : wait_ns_max_(wait_ns_max) {}

  void wait_began(std::uint64_t now_ns) {
    const bool pays = wait_ns_ <= wait_ns_max_ && now_ns >= paused_until_ns_;
    until_ns_ = pays ? now_ns + std::min(4 * wait_ns_, wait_ns_max_) : 0;
  }
  void wait_ended(std::uint64_t wait_ns) {
    wait_ns_ = wait_ns;
    until_ns_ = 0;
  }
  // Who yields to a busy thread waits out its time slice, where a sleeper would have been let in at once.
  void yielded(std::uint64_t from_ns, std::uint64_t to_ns) {
    if (to_ns - from_ns > time_slice_ns_min) paused_until_ns_ = to_ns + pause_ns;
  }
  bool polls(std::uint64_t now_ns) const { return now_ns < until_ns_; }

  // In place of sleeping. True: `has_work()` has become so.
  bool poll(auto has_work) {
    if (until_ns_ == 0) return false;
    for (std::uint64_t now_ns = monotonic_ns(); polls(now_ns);) {
      std::this_thread::yield();
      const std::uint64_t before_ns = std::exchange(now_ns, monotonic_ns());
      yielded(before_ns, now_ns);
      if (has_work()) return true;
    }
    return false;
  }

 private:
  static constexpr std::uint64_t time_slice_ns_min = 1'000'000, pause_ns = 100'000'000;

  const std::uint64_t wait_ns_max_;
  std::uint64_t wait_ns_ = 0, until_ns_ = 0, paused_until_ns_ = 0;
};

inline constexpr std::uint64_t turn_polling_ns_max = 1'000'000, store_polling_ns_max = 200'000;

}  // namespace m31::runtime
