// Seat: which thread drives a processor, and how one that is busy with a single fibril for long is relieved.
//
// A leg of a fibril has to do with its processor only in calls of the host and through the ends of channels: it says so with Touch. In between
// its thread is `apart`. When that lasts, Relief (stall_monitor.h) takes the seat from it, and another thread lets everybody else run. Who was relieved
// finds out at its next Touch, lines up, and goes on as the driver. A fibril whose steps have lasted lately leaves the seat before the next one
// (FibrilRecord::long_steps), so that nobody's watching has to be in time.
//
//   leg:     apart ───────── Touch ── apart ──────────────(relieved)────────── Touch: waits for the seat ── apart ──
//   others:                                                  stand-in drives ──┘
//
// A leg pays a few plain loads and stores for it: the order between them and those of Relief is paid for by Relief, with membarrier(2), as in
// D. Dice et al., "Asymmetric Dekker Synchronization" (2001).
#pragma once

#include <ctime>

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <mutex>

#include "runtime/fibrils/fibril_record.h"

namespace m31::runtime {

// A thread, as one that drives a processor.
struct Sitter {
  std::atomic<bool> is_apart{false};
  std::atomic<bool> is_relieved{false};          // the seat is another's
  std::atomic<std::uint32_t> times_apart{0};
  bool stands_in = false;                        // drives only while the one whose place it is cannot
  Processor* processor = nullptr;
  FibrilRecord* fibril = nullptr;                // whose leg it is, while apart
  clockid_t clock = 0;                           // its processor time
  std::uint64_t relieved_ns = 0;                 // when it was
  std::uint64_t leg_end_ns = 0;                  // known once the leg has lasted for some thousand steps; 0 before
  clockid_t box_clock = 0;                       // by which a leg in a sandbox is charged
  std::uint64_t box_end_ns = 0;                  // when the sandbox's time is used up, by that clock

  void go_apart() {
    times_apart.store(times_apart.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
    if (fibril->long_steps > 0) [[unlikely]] return step_aside();
    is_apart.store(true, std::memory_order_release);
  }
  void rejoin() {
    is_apart.store(false, std::memory_order_relaxed);
    std::atomic_signal_fence(std::memory_order_seq_cst);
    if (is_relieved.load(std::memory_order_acquire)) [[unlikely]] come_back();
  }
  void expect_long_step();                       // the step under way will last: leaves the seat, if apart and still there

 private:
  void step_aside();
  void come_back();
};

extern thread_local constinit Sitter this_sitter;

// While it lives, this thread has to do with nothing but `fibril`, which runs. What is known to last leaves the seat at once.
class Apart {
 public:
  explicit Apart(FibrilRecord& fibril, bool lasts = true) {
    if (lasts) fibril.long_steps = FibrilRecord::long_steps_expected;
    this_sitter.fibril = &fibril;
    this_sitter.go_apart();
  }
  ~Apart() { this_sitter.rejoin(); }
  Apart(const Apart&) = delete;
};

// While it lives, a leg has to do with its processor; to begin with, it may have to wait for the seat. Elsewhere it does nothing. When the fibril
// waits afterwards, its leg is over but for a few steps: in those it must not be woken, so they are not apart.
class Touch {
 public:
  Touch() : was_apart_(this_sitter.is_apart.load(std::memory_order_relaxed)) {
    if (was_apart_) this_sitter.rejoin();
  }
  ~Touch() {
    if (was_apart_ && this_sitter.fibril->state == FibrilState::running) this_sitter.go_apart();
  }
  Touch(const Touch&) = delete;

 private:
  const bool was_apart_;
};

class Seat {
 public:
  explicit Seat(Processor& processor) : processor_(processor) {}

  void take(Sitter& me);                         // when those who came before have had it
  void leave();
  void yield(Sitter& me);                        // to those who wait for it
  bool is_wanted() const { return wanted_.load(std::memory_order_relaxed) > 0; }
  bool is_taken() const { return is_taken_.load(std::memory_order_relaxed); }
  bool needs_stand_in() const { return is_owner_away_.load(std::memory_order_relaxed); }

  // Of Relief's watcher: has the same leg been apart since an earlier call, and computed meanwhile? Then its thread loses the seat, and the first
  // in line has it, or nobody.
  void relieve();

 private:
  friend struct Sitter;
  void sit(Sitter* sitter);
  void let_go();                                 // of the sitter, who is relieved
  void line_up(std::unique_lock<std::mutex>& lock, Sitter& me);

  Processor& processor_;
  std::mutex mutex_;                             // guards what follows
  std::condition_variable changed_;
  Sitter* sitter_ = nullptr;
  std::deque<Sitter*> line_;
  std::uint32_t seen_ = 0;                       // times_apart of who sat at the last look, and its processor time then
  std::uint64_t seen_ns_ = 0;
  std::atomic<unsigned> wanted_{0};              // the line's length
  std::atomic<bool> is_taken_{false};
  std::atomic<bool> is_owner_away_{false};       // one who does not stand in has been relieved
};

// Orders all threads of this process against the caller. False: this kernel cannot.
bool can_order_threads();
void order_threads();

}  // namespace m31::runtime
