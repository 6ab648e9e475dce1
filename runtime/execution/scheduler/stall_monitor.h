// StallMonitor: takes the processor from a thread that is stuck in a step which no fuel ends, such as a word on a large
// value or the collection of a large heap (Go: sysmon). Every millisecond it checks each processor's lock
// (processor_lock.h). Where the lock is free after a preemption and there is work, a spare thread of a small pool
// drives the processor.
//
// It starts with the first fibril that is spawned, and sleeps while all processors do.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <mutex>
#include <thread>
#include <vector>

#include "runtime/base/concurrency/event_count.h"

namespace m31::runtime {

class Scheduler;
class Processor;

class StallMonitor {
 public:
  explicit StallMonitor(Scheduler& scheduler) : scheduler_(scheduler) {}
  ~StallMonitor() { stop(); }

  void begin();  // any thread; at most once does something
  // By a driver, at the beginning of an iteration.
  void wake() noexcept {
    if (is_parked_.load(std::memory_order_relaxed)) [[unlikely]]
      wakeup_.wake();
  }
  void stop();  // REQUIRES: Scheduler::is_stopping(), and its processors were woken

 private:
  void monitor();
  void request_spare_thread(Processor& processor);
  void run_spare_thread();

  Scheduler& scheduler_;
  std::once_flag begun_;
  std::thread monitor_thread_;
  EventCount wakeup_;
  std::atomic<bool> is_parked_{false};  // until it is woken
  std::mutex mutex_;                    // guards what follows
  std::condition_variable changed_;
  std::deque<Processor*> requests_;
  std::size_t free_ = 0;  // threads that wait for a request
  std::vector<std::thread> spare_threads_;
};

}  // namespace m31::runtime
