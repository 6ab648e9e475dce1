// TimeBudget: how long a processor does one kind of thing in an iteration, when more may have come than others want to wait for. For loops over
// what is mostly quick: the clock is asked at every 16th step, and after one that handled much memory (vm::note_work). What is left
// waits for the next iteration.
#pragma once

#include <cstdint>

#include "kernel/vm/work.h"
#include "runtime/base/concurrency/event_count.h"

namespace m31::runtime {

class TimeBudget {
 public:
  // `now_ns`: the processor's, of this iteration; renewed whenever the clock is asked.
  TimeBudget(std::uint64_t& now_ns, std::uint64_t ns) : now_ns_(now_ns), until_ns_(now_ns + ns) {}

  // After each step.
  bool is_over() {
    if (++steps_ % 16 != 0 && vm::noted_work_bytes < much_bytes) [[likely]] return false;
    vm::take_noted_work();
    now_ns_ = monotonic_ns();
    return now_ns_ > until_ns_;
  }

 private:
  static constexpr std::uint64_t much_bytes = std::uint64_t{64} << 10;
  std::uint64_t& now_ns_;
  const std::uint64_t until_ns_;
  unsigned steps_ = 0;
};

}  // namespace m31::runtime
