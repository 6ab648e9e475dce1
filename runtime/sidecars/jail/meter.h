// Meter: what the programs in a jail use up, as its process 1 sees it in /proc: all of them together, those that have
// ended included.
//
// Processor time is told from two sides, and the larger counts. The kernel adds a process's time to its parent's when
// the parent waits for it: that misses those whose parent does not care to hear of them. Adding up what each was seen
// to use misses what it did since the last look.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <utility>

#include "runtime/sidecars/jail/jail_report.h"

namespace m31::runtime {

class Meter {
 public:
  // Memory that is shared counts once only where the sum of all is more than this: to look closer takes long.
  explicit Meter(std::uint64_t memory_bytes_max) : memory_bytes_max_(memory_bytes_max) {}
  JailUse look();

 private:
  using Process = std::pair<pid_t, std::uint64_t>;  // its number, which is given again, and when it began
  std::map<Process, std::uint64_t> seen_ticks_;     // of those that live
  std::uint64_t total_ticks_ = 0, most_ticks_ = 0;
  const std::uint64_t memory_bytes_max_;
};

}  // namespace m31::runtime
