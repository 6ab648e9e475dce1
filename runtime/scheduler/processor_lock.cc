#include "runtime/scheduler/processor_lock.h"

#include <linux/membarrier.h>
#include <pthread.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <utility>

#include "runtime/concurrency/event_count.h"
#include "runtime/scheduler/processor.h"

namespace m31::runtime {

namespace {

#ifndef __SANITIZE_THREAD__
constexpr std::uint64_t long_ns = 700'000;
constexpr std::uint64_t worth_leaving_ns = 100'000;   // leaving the seat costs some hundred
#else
constexpr std::uint64_t long_ns = 0, worth_leaving_ns = 0;   // as often as can be
#endif

}  // namespace

thread_local constinit Sitter this_sitter;

bool can_order_threads() {
  static const bool can = syscall(SYS_membarrier, MEMBARRIER_CMD_REGISTER_PRIVATE_EXPEDITED, 0, 0) == 0;
  return can;
}

void order_threads() { syscall(SYS_membarrier, MEMBARRIER_CMD_PRIVATE_EXPEDITED, 0, 0); }

void Seat::sit(Sitter* sitter) {
  if (sitter) processor_.stay_awake();
  sitter_ = sitter;
  is_taken_.store(sitter != nullptr, std::memory_order_relaxed);
}

void Seat::take(Sitter& me) {
  me.processor = &processor_;
  pthread_getcpuclockid(pthread_self(), &me.clock);
  std::unique_lock lock(mutex_);
  line_up(lock, me);
}

void Seat::line_up(std::unique_lock<std::mutex>& lock, Sitter& me) {
  if (sitter_ || !line_.empty()) {
    line_.push_back(&me);
    wanted_.store(static_cast<unsigned>(line_.size()), std::memory_order_relaxed);
    processor_.call();                           // who sits there may be asleep
    changed_.wait(lock, [&] { return !sitter_ && line_.front() == &me; });
    line_.pop_front();
    wanted_.store(static_cast<unsigned>(line_.size()), std::memory_order_relaxed);
  }
  sit(&me);
}

void Seat::leave() {
  std::lock_guard lock(mutex_);
  sit(nullptr);
  if (!line_.empty()) changed_.notify_all();
}

void Seat::yield(Sitter& me) {
  std::unique_lock lock(mutex_);
  if (line_.empty()) return;
  sit(nullptr);
  changed_.notify_all();
  line_up(lock, me);
}

void Seat::let_go() {
  sitter_->relieved_ns = monotonic_ns();
  processor_.set_apart(*sitter_->fibril, sitter_->clock);
  if (!sitter_->stands_in) is_owner_away_.store(true, std::memory_order_relaxed);
  sit(nullptr);
  if (!line_.empty()) changed_.notify_all();
}

void Seat::relieve() {
  std::lock_guard lock(mutex_);
  if (!sitter_ || !sitter_->is_apart.load(std::memory_order_acquire)) return;
  const std::uint32_t times = sitter_->times_apart.load(std::memory_order_relaxed);
  if (std::exchange(seen_, times) != times) {
    seen_ns_ = time_of(sitter_->clock);
    return;
  }
  if (time_of(sitter_->clock) - seen_ns_ < long_ns) return;   // it is not the fibril that keeps the others waiting
  // Either we see that it has rejoined, or it sees that it is relieved before it touches anything.
  sitter_->is_relieved.store(true, std::memory_order_seq_cst);
  order_threads();
  if (!sitter_->is_apart.load(std::memory_order_seq_cst)) {
    sitter_->is_relieved.store(false, std::memory_order_release);
    return;
  }
  sitter_->fibril->long_steps = FibrilRecord::long_steps_expected;
  let_go();
}

void Sitter::step_aside() {
  Seat& seat = processor->seat();
  std::lock_guard lock(seat.mutex_);
  is_apart.store(true, std::memory_order_relaxed);
  is_relieved.store(true, std::memory_order_relaxed);
  seat.let_go();
}

void Sitter::expect_long_step() {
  if (!is_apart.load(std::memory_order_relaxed)) return;
  Seat& seat = processor->seat();
  std::lock_guard lock(seat.mutex_);
  if (is_relieved.load(std::memory_order_relaxed)) return;   // the watcher was quicker
  fibril->long_steps = FibrilRecord::long_steps_expected;
  is_relieved.store(true, std::memory_order_relaxed);
  seat.let_go();
}

void Sitter::come_back() {
  Seat& seat = processor->seat();
  std::unique_lock lock(seat.mutex_);
  if (!is_relieved.load(std::memory_order_relaxed)) return;   // the watcher has thought better of it
  if (monotonic_ns() - relieved_ns > worth_leaving_ns)
    fibril->long_steps = FibrilRecord::long_steps_expected;
  else
    --fibril->long_steps;
  seat.line_up(lock, *this);
  is_relieved.store(false, std::memory_order_relaxed);
  if (!stands_in) seat.is_owner_away_.store(false, std::memory_order_relaxed);
  lock.unlock();
  processor->rejoined(*fibril);
}

}  // namespace m31::runtime
