#include "runtime/scheduler/stall_monitor.h"

#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <system_error>

#include "runtime/io/blocking_pool.h"
#include "runtime/node/node.h"
#include "runtime/scheduler/processor.h"

namespace m31::runtime {

namespace {
#ifndef __SANITIZE_THREAD__
constexpr std::uint64_t look_every_ns = 1'000'000;   // a leg is relieved after one to two of them
#else
constexpr std::uint64_t look_every_ns = 100'000;
#endif
constexpr unsigned idle_checks_before_sleep = 10;          // with nobody awake
constexpr std::size_t stand_ins_max = 16;            // when all are busy, who waits behind a long leg waits on

// sched_setattr(2), which the C library does not declare, and <linux/sched/types.h> only at odds with it.
struct SchedulingAttributes {
  std::uint32_t size, policy;
  std::uint64_t flags;
  std::int32_t nice;
  std::uint32_t priority;
  std::uint64_t runtime_ns, deadline_ns, period_ns;
};

// So that the watcher need not wait for the end of others' slices when all cores are busy. Where the kernel cannot (before 6.12), it waits.
void ask_for_short_slices() {
  SchedulingAttributes wanted{};
  if (syscall(SYS_sched_getattr, 0, &wanted, sizeof wanted, 0) != 0) return;
  wanted.runtime_ns = 100'000;                   // the least
  syscall(SYS_sched_setattr, 0, &wanted, 0);
}

}  // namespace

void Relief::begin() {
  std::call_once(begun_, [this] {
    if (can_order_threads()) watching_ = start_quiet_thread([this] { watch(); });
  });
}

void Relief::watch() {
  ask_for_short_slices();
  unsigned quiet = 0;
  while (!node_.is_stopping()) {
    ++quiet;
    for (std::uint16_t i = 0; i < node_.processor_count(); ++i) {
      Processor& processor = node_.processor(i);
      if (processor.is_driven() && !processor.is_asleep()) {
        quiet = 0;
        processor.seat().relieve();
      }
      if (!processor.seat().needs_stand_in()) continue;
      quiet = 0;
      if (processor.waits_for_driver()) send_to(processor);
    }
    const bool rests = quiet >= idle_checks_before_sleep;
    rests_.store(rests, std::memory_order_relaxed);
    watcher_.prepare();
    if (node_.is_stopping()) return watcher_.cancel();
    watcher_.sleep(rests ? 0 : monotonic_ns() + look_every_ns);
    rests_.store(false, std::memory_order_relaxed);
  }
}

void Relief::send_to(Processor& processor) {
  std::lock_guard lock(mutex_);
  if (std::ranges::find(calls_, &processor) != calls_.end()) return;   // somebody is on the way
  if (free_ <= calls_.size() && threads_.size() >= stand_ins_max) return;
  calls_.push_back(&processor);
  if (free_ >= calls_.size()) return changed_.notify_one();
  try {
    threads_.push_back(start_quiet_thread([this] { stand_in(); }));
  } catch (const std::system_error&) {           // there can be no more threads: the processor waits for who had it
    calls_.pop_back();
  }
}

void Relief::stand_in() {
  this_sitter.stands_in = true;
  std::unique_lock lock(mutex_);
  for (;;) {
    ++free_;
    changed_.wait(lock, [&] { return !calls_.empty() || node_.is_stopping(); });
    --free_;
    if (calls_.empty()) return;
    Processor& processor = *calls_.front();
    calls_.pop_front();
    lock.unlock();
    processor.enter();
    while (processor.seat().needs_stand_in() && !processor.seat().is_wanted() && !node_.is_stopping()) {
      processor.turn();
      if (processor.seat().needs_stand_in() && !processor.seat().is_wanted()) processor.rest();
    }
    processor.leave();
    lock.lock();
  }
}

void Relief::stop() {
  watcher_.wake();
  if (watching_.joinable()) watching_.join();
  {
    std::lock_guard lock(mutex_);
    changed_.notify_all();
  }
  for (std::thread& thread : threads_) thread.join();
  threads_.clear();
}

}  // namespace m31::runtime
