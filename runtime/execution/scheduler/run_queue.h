// RunQueue: the fibrils that can run on a processor, through FibrilRecord::next_runnable.
//
// Two lines, each first in, first out. Who was woken goes before those that compute, or are new, so that it need not wait for a thousand of
// them; once these have waited for some milliseconds, both take turns. In each line there are groups that take turns, too: the fibrils outside of all sandboxes, and
// those of the outermost sandboxes, spread over the others (P. McKenney, "Stochastic Fairness Queueing", 1990). So nobody waits behind fifty thousand fibrils of a stranger.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>

#include "runtime/execution/fibrils/fibril_record.h"

namespace m31::runtime {

class RunQueue {
 public:
  static constexpr unsigned groups = 8;
  // Of a fibril in the sandbox, or in none, with that identity; not 0.
  static std::uint8_t group_of(std::uint64_t outermost_sandbox) { return static_cast<std::uint8_t>(1 + outermost_sandbox % (groups - 1)); }

  bool empty() const { return size_ == 0; }
  std::size_t size() const { return size_; }
  void push(FibrilRecord* fibril) { add(ready_, fibril); }
  void push_busy(FibrilRecord* fibril) { add(busy_, fibril); }   // it used up its slice
  FibrilRecord* pop(std::uint64_t now_ns) {
    const bool takes_busy = busy_.waiting && (!ready_.waiting || (was_ready_ && now_ns > busy_.next().first->since_ns + patience_ns));
    was_ready_ = !takes_busy;
    Lines& lines = takes_busy ? busy_ : ready_;
    if (!lines.waiting) return nullptr;
    Line& line = lines.next();
    FibrilRecord* fibril = line.first;
    line.first = fibril->next_runnable;
    if (!line.first) lines.waiting &= static_cast<std::uint8_t>(~(1u << fibril->group));
    lines.run_once = static_cast<std::uint8_t>((fibril->group + 1) % groups);
    --size_;
    return fibril;
  }
  // Puts those of `others` before its own.
  void put_before(const RunQueue& others) {
    put_before(ready_, others.ready_);
    put_before(busy_, others.busy_);
    size_ += others.size_;
  }

 private:
  struct Line {
    FibrilRecord* first = nullptr;
    FibrilRecord* last = nullptr;
  };
  struct Lines {
    Line of[groups];
    std::uint8_t waiting = 0;                    // bit g: the line of group g is not empty
    std::uint8_t run_once = 0;                   // the group that is asked first
    Line& next() {                               // REQUIRES: waiting
      const unsigned from_turn = std::rotr(waiting, run_once);
      return of[(run_once + static_cast<unsigned>(std::countr_zero(from_turn))) % groups];
    }
  };
  void add(Lines& lines, FibrilRecord* fibril) {
    fibril->next_runnable = nullptr;
    Line& line = lines.of[fibril->group];
    (line.first ? line.last->next_runnable : line.first) = fibril;
    line.last = fibril;
    lines.waiting |= static_cast<std::uint8_t>(1u << fibril->group);
    ++size_;
  }
  static void put_before(Lines& lines, const Lines& others) {
    for (unsigned g = 0; g < groups; ++g) {
      const Line& line = others.of[g];
      if (!line.first) continue;
      line.last->next_runnable = lines.of[g].first;
      if (!lines.of[g].first) lines.of[g].last = line.last;
      lines.of[g].first = line.first;
    }
    lines.waiting |= others.waiting;
  }

  static constexpr std::uint64_t patience_ns = 10'000'000;
  Lines ready_, busy_;
  bool was_ready_ = false;                       // what was popped last
  std::size_t size_ = 0;
};

}  // namespace m31::runtime
