// ProcessorLock: which thread drives a processor. It can be taken from a thread that is stuck in one long step of a
// fibril, as Go hands off a P (scheduler.md).
//
// A slice needs its processor only in host calls and at the ends of channels, and says so with an AttachedSection. In
// between its thread is detached. When that lasts, the StallMonitor preempts the thread and a spare thread runs the
// other fibrils. The preempted thread finds out at its next AttachedSection, waits for the lock, and drives again. A
// fibril whose recent steps were long gives the lock up before the next one (FibrilRecord::long_steps), so that the
// monitor need not be in time.
//
//   slice:   detached ── attached ── detached ──(preempted)──────── attached: waits for the lock ── detached
//   others:                                       spare thread drives ──┘
//
// A slice pays a few plain loads and stores for this. The monitor pays for the ordering, with membarrier(2), as in
// D. Dice et al., "Asymmetric Dekker Synchronization" (2001).
#pragma once

#include <ctime>

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <mutex>

#include "runtime/execution/fibrils/fibril_record.h"

namespace m31::runtime {

// A thread, as one that drives a processor.
struct DriverThread {
  std::atomic<bool> is_detached{false};
  std::atomic<bool> is_preempted{false};  // the processor lock is another's
  std::atomic<std::uint32_t> detach_count{0};
  bool is_spare = false;  // drives only while the processor's own thread is preempted
  Processor* processor = nullptr;
  FibrilRecord* fibril = nullptr;    // whose slice it is, while detached
  clockid_t clock = 0;               // its processor time
  std::uint64_t preempted_ns = 0;    // when it was
  std::uint64_t slice_end_ns = 0;    // known once the slice has lasted for some thousand steps; 0 before
  clockid_t sandbox_clock = 0;       // by which a slice in a sandbox is charged
  std::uint64_t sandbox_end_ns = 0;  // when the sandbox's time is used up, by that clock

  void detach() {
    detach_count.store(detach_count.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
    if (fibril->long_steps > 0) [[unlikely]]
      return detach_early();
    is_detached.store(true, std::memory_order_release);
  }
  void reattach() {
    is_detached.store(false, std::memory_order_relaxed);
    std::atomic_signal_fence(std::memory_order_seq_cst);
    if (is_preempted.load(std::memory_order_acquire)) [[unlikely]]
      wait_for_processor();
  }
  void expect_long_step();  // the step under way will last: leaves the processor lock, if detached and still its holder

 private:
  void detach_early();
  void wait_for_processor();
};

extern thread_local constinit DriverThread this_driver_thread;

// While it lives, this thread has to do with nothing but `fibril`, which runs. What is known to last leaves the
// processor lock at once.
class DetachedSection {
 public:
  explicit DetachedSection(FibrilRecord& fibril, bool lasts = true) {
    if (lasts) fibril.long_steps = FibrilRecord::long_steps_expected;
    this_driver_thread.fibril = &fibril;
    this_driver_thread.detach();
  }
  ~DetachedSection() { this_driver_thread.reattach(); }
  DetachedSection(const DetachedSection&) = delete;
};

// While it lives, a slice has to do with its processor; to begin with, it may have to wait for the processor lock.
// Elsewhere it does nothing. When the fibril waits afterwards, its slice is over but for a few steps: in those it must
// not be woken, so they are not detached.
class AttachedSection {
 public:
  AttachedSection() : was_detached_(this_driver_thread.is_detached.load(std::memory_order_relaxed)) {
    if (was_detached_) this_driver_thread.reattach();
  }
  ~AttachedSection() {
    if (was_detached_ && this_driver_thread.fibril->state == FibrilState::running) this_driver_thread.detach();
  }
  AttachedSection(const AttachedSection&) = delete;

 private:
  const bool was_detached_;
};

class ProcessorLock {
 public:
  explicit ProcessorLock(Processor& processor) : processor_(processor) {}

  void acquire(DriverThread& thread);  // when those who came before have had it
  void release();
  void yield(DriverThread& thread);  // to those who wait for it
  bool is_wanted() const { return wanted_.load(std::memory_order_relaxed) > 0; }
  bool is_taken() const { return is_taken_.load(std::memory_order_relaxed); }
  bool needs_spare_thread() const { return is_owner_away_.load(std::memory_order_relaxed); }

  // For the StallMonitor. If the holder has stayed detached and computed since an earlier call, the lock goes to the
  // first waiter, or to nobody.
  void preempt();

 private:
  friend struct DriverThread;
  void set_holder(DriverThread* holder);
  void take_from_holder();  // which is preempted
  void wait_in_order(std::unique_lock<std::mutex>& lock, DriverThread& thread);

  Processor& processor_;
  std::mutex mutex_;  // guards what follows
  std::condition_variable changed_;
  DriverThread* holder_ = nullptr;
  std::deque<DriverThread*> waiters_;
  std::uint32_t seen_ = 0;  // detach_count of the holder at the last check, and its processor time then
  std::uint64_t seen_ns_ = 0;
  std::atomic<unsigned> wanted_{0};  // the number of waiters
  std::atomic<bool> is_taken_{false};
  std::atomic<bool> is_owner_away_{false};  // a thread that is no spare one has been preempted
};

// Orders all threads of this process against the caller. False: this kernel cannot.
bool can_order_threads();
void order_threads();

}  // namespace m31::runtime
