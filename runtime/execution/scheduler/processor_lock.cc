#include "runtime/execution/scheduler/processor_lock.h"

#include <linux/membarrier.h>
#include <pthread.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <utility>

#include "runtime/base/concurrency/event_count.h"
#include "runtime/execution/scheduler/processor.h"

namespace m31::runtime {

namespace {

#ifndef __SANITIZE_THREAD__
constexpr std::uint64_t long_ns = 700'000;
constexpr std::uint64_t worth_leaving_ns = 100'000;  // leaving the processor lock costs some hundred
#else
constexpr std::uint64_t long_ns = 0, worth_leaving_ns = 0;  // as often as can be
#endif

}  // namespace

thread_local constinit DriverThread this_driver_thread;

bool can_order_threads() {
  static const bool can = syscall(SYS_membarrier, MEMBARRIER_CMD_REGISTER_PRIVATE_EXPEDITED, 0, 0) == 0;
  return can;
}

void order_threads() { syscall(SYS_membarrier, MEMBARRIER_CMD_PRIVATE_EXPEDITED, 0, 0); }

void ProcessorLock::set_holder(DriverThread* holder) {
  if (holder) processor_.stay_awake();
  holder_ = holder;
  is_taken_.store(holder != nullptr, std::memory_order_relaxed);
}

void ProcessorLock::acquire(DriverThread& thread) {
  thread.processor = &processor_;
  pthread_getcpuclockid(pthread_self(), &thread.clock);
  std::unique_lock lock(mutex_);
  wait_in_order(lock, thread);
}

void ProcessorLock::wait_in_order(std::unique_lock<std::mutex>& lock, DriverThread& thread) {
  if (holder_ || !waiters_.empty()) {
    waiters_.push_back(&thread);
    wanted_.store(static_cast<unsigned>(waiters_.size()), std::memory_order_relaxed);
    processor_.interrupt();  // the holder may be asleep
    changed_.wait(lock, [&] { return !holder_ && waiters_.front() == &thread; });
    waiters_.pop_front();
    wanted_.store(static_cast<unsigned>(waiters_.size()), std::memory_order_relaxed);
  }
  set_holder(&thread);
}

void ProcessorLock::release() {
  std::lock_guard lock(mutex_);
  set_holder(nullptr);
  if (!waiters_.empty()) changed_.notify_all();
}

void ProcessorLock::yield(DriverThread& thread) {
  std::unique_lock lock(mutex_);
  if (waiters_.empty()) return;
  set_holder(nullptr);
  changed_.notify_all();
  wait_in_order(lock, thread);
}

void ProcessorLock::take_from_holder() {
  holder_->preempted_ns = monotonic_ns();
  processor_.detach(*holder_->fibril, holder_->clock);
  if (!holder_->is_spare) is_owner_away_.store(true, std::memory_order_relaxed);
  set_holder(nullptr);
  if (!waiters_.empty()) changed_.notify_all();
}

void ProcessorLock::preempt() {
  std::lock_guard lock(mutex_);
  if (!holder_ || !holder_->is_detached.load(std::memory_order_acquire)) return;
  const std::uint32_t times = holder_->detach_count.load(std::memory_order_relaxed);
  if (std::exchange(seen_, times) != times) {
    seen_ns_ = time_of(holder_->clock);
    return;
  }
  if (time_of(holder_->clock) - seen_ns_ < long_ns) return;  // it is not the fibril that keeps the others waiting
  // Either we see that it has reattached, or it sees that it is preempted before it touches anything.
  holder_->is_preempted.store(true, std::memory_order_seq_cst);
  order_threads();
  if (!holder_->is_detached.load(std::memory_order_seq_cst)) {
    holder_->is_preempted.store(false, std::memory_order_release);
    return;
  }
  holder_->fibril->long_steps = FibrilRecord::long_steps_expected;
  take_from_holder();
}

void DriverThread::detach_early() {
  ProcessorLock& processor_lock = processor->processor_lock();
  std::lock_guard lock(processor_lock.mutex_);
  is_detached.store(true, std::memory_order_relaxed);
  is_preempted.store(true, std::memory_order_relaxed);
  processor_lock.take_from_holder();
}

void DriverThread::expect_long_step() {
  if (!is_detached.load(std::memory_order_relaxed)) return;
  ProcessorLock& processor_lock = processor->processor_lock();
  std::lock_guard lock(processor_lock.mutex_);
  if (is_preempted.load(std::memory_order_relaxed)) return;  // the monitor was quicker
  fibril->long_steps = FibrilRecord::long_steps_expected;
  is_preempted.store(true, std::memory_order_relaxed);
  processor_lock.take_from_holder();
}

void DriverThread::wait_for_processor() {
  ProcessorLock& processor_lock = processor->processor_lock();
  std::unique_lock lock(processor_lock.mutex_);
  if (!is_preempted.load(std::memory_order_relaxed)) return;  // the monitor has backed off
  if (monotonic_ns() - preempted_ns > worth_leaving_ns)
    fibril->long_steps = FibrilRecord::long_steps_expected;
  else
    --fibril->long_steps;
  processor_lock.wait_in_order(lock, *this);
  is_preempted.store(false, std::memory_order_relaxed);
  if (!is_spare) processor_lock.is_owner_away_.store(false, std::memory_order_relaxed);
  lock.unlock();
  processor->reattached(*fibril);
}

}  // namespace m31::runtime
