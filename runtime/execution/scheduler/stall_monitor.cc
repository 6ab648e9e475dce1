#include "runtime/execution/scheduler/stall_monitor.h"

#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <system_error>

#include "runtime/base/io/blocking_pool.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/scheduler.h"

namespace m31::runtime {

namespace {
#ifndef __SANITIZE_THREAD__
constexpr std::uint64_t look_every_ns = 1'000'000;  // a slice is preempted after one to two of them
#else
constexpr std::uint64_t look_every_ns = 100'000;
#endif
constexpr unsigned idle_checks_before_sleep = 10;  // with nobody awake
constexpr std::size_t spare_threads_max = 16;      // when all are busy, fibrils behind a long slice wait for it

// sched_setattr(2), which the C library does not declare, and <linux/sched/types.h> only at odds with it.
struct SchedulingAttributes {
  std::uint32_t size, policy;
  std::uint64_t flags;
  std::int32_t nice;
  std::uint32_t priority;
  std::uint64_t runtime_ns, deadline_ns, period_ns;
};

// So that the monitor need not wait for the end of others' slices when all cores are busy. Where the kernel cannot
// (before 6.12), it waits.
void ask_for_short_slices() {
  SchedulingAttributes wanted{};
  if (syscall(SYS_sched_getattr, 0, &wanted, sizeof wanted, 0) != 0) return;
  wanted.runtime_ns = 100'000;  // the least
  syscall(SYS_sched_setattr, 0, &wanted, 0);
}

}  // namespace

void StallMonitor::begin() {
  std::call_once(begun_, [this] {
    if (can_order_threads()) monitor_thread_ = start_quiet_thread([this] { monitor(); });
  });
}

void StallMonitor::monitor() {
  ask_for_short_slices();
  unsigned quiet = 0;
  while (!scheduler_.is_stopping()) {
    ++quiet;
    for (std::uint16_t i = 0; i < scheduler_.processor_count(); ++i) {
      Processor& processor = scheduler_.processor(i);
      if (processor.is_driven() && !processor.is_asleep()) {
        quiet = 0;
        processor.processor_lock().preempt();
      }
      if (!processor.processor_lock().needs_spare_thread()) continue;
      quiet = 0;
      if (processor.waits_for_driver()) request_spare_thread(processor);
    }
    const bool parks = quiet >= idle_checks_before_sleep;
    is_parked_.store(parks, std::memory_order_relaxed);
    wakeup_.prepare();
    if (scheduler_.is_stopping()) return wakeup_.cancel();
    wakeup_.sleep(parks ? 0 : monotonic_ns() + look_every_ns);
    is_parked_.store(false, std::memory_order_relaxed);
  }
}

void StallMonitor::request_spare_thread(Processor& processor) {
  std::lock_guard lock(mutex_);
  if (std::ranges::find(requests_, &processor) != requests_.end()) return;  // requested already
  if (free_ <= requests_.size() && spare_threads_.size() >= spare_threads_max) return;
  requests_.push_back(&processor);
  if (free_ >= requests_.size()) return changed_.notify_one();
  try {
    spare_threads_.push_back(start_quiet_thread([this] { run_spare_thread(); }));
  } catch (const std::system_error&) {  // there can be no more threads: the processor waits for its preempted thread
    requests_.pop_back();
  }
}

void StallMonitor::run_spare_thread() {
  this_driver_thread.is_spare = true;
  std::unique_lock lock(mutex_);
  for (;;) {
    ++free_;
    changed_.wait(lock, [&] { return !requests_.empty() || scheduler_.is_stopping(); });
    --free_;
    if (requests_.empty()) return;
    Processor& processor = *requests_.front();
    requests_.pop_front();
    lock.unlock();
    processor.enter();
    while (processor.processor_lock().needs_spare_thread() && !processor.processor_lock().is_wanted() &&
           !scheduler_.is_stopping()) {
      processor.run_once();
      if (processor.processor_lock().needs_spare_thread() && !processor.processor_lock().is_wanted()) processor.idle();
    }
    processor.leave();
    lock.lock();
  }
}

void StallMonitor::stop() {
  wakeup_.wake();
  if (monitor_thread_.joinable()) monitor_thread_.join();
  {
    std::lock_guard lock(mutex_);
    changed_.notify_all();
  }
  for (std::thread& thread : spare_threads_) thread.join();
  spare_threads_.clear();
}

}  // namespace m31::runtime
