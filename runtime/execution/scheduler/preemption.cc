// What a processor does when a long step loses it, and when that step's thread is back.
//
// A slice ends when its fuel is used up, but a word on a large value, or a collection, is one step. The StallMonitor
// then takes the ProcessorLock from its thread. Such a fibril, and later ones of the same function, move to the
// long-running workers, which run nothing else: one for each core, one slice at a time.
#include <utility>

#include "kernel/base/ensure.h"
#include "runtime/execution/groups/circles.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/scheduler.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {

void Processor::detach(FibrilRecord& fibril, clockid_t clock) {
  ENSURE(fibril.state == FibrilState::running || fibril.state == FibrilState::ending, fibril.id);  // nobody wakes it
  fibril.is_detached = true;
  ++fibril.part->outside;  // it is not at rest
  ++detached_;
  if (stats_) {
    stats_->end_slice(clock);
    stats_->end_iteration(clock);
  }
  if (!std::exchange(fibril.is_long_running, true) && !fibril.is_root)
    scheduler_.long_running_functions().add(fibril.instance);
  next_timer_ns_.store(timers_.next_deadline_ns(), std::memory_order_relaxed);
  wakeup_.prepare();
  if (!is_idle()) wakeup_.cancel();
}

bool Processor::waits_for_driver() const {
  if (is_driven()) return false;
  const std::uint64_t timer_ns = next_timer_ns_.load(std::memory_order_relaxed);
  return !is_asleep() || (timer_ns && timer_ns <= monotonic_ns());
}

void Processor::reattached(FibrilRecord& fibril) {
  fibril.is_detached = false;
  --fibril.part->outside;
  --detached_;
  scheduler_.stall_monitor().wake();  // its slice goes on, and may last again
  if (stats_) {
    stats_->begin_iteration();
    stats_->begin_slice(fibril.instance);
  }
  if (!fibril.extra_ || !fibril.extra_->ended) return;
  const std::unique_ptr<Trouble> why = std::move(fibril.extra_->ended);
  vm::kill(*fibril.vm, why->kind, why->message);
}

// Before a slice of one that is in the wrong place. False when it has to stay.
bool Processor::move_to_matching_worker(FibrilRecord& fibril) {
  if (fibril.is_root || fibril.is_pinned || fibril.is_paused || fibril.part->session->is_cancelled(fibril))
    return false;
  if (scheduler_.workers_max() == 0 || Circles::keeps(fibril)) return false;
  Processor* to = scheduler_.worker(fibril.is_long_running ? WorkerKind::long_running : WorkerKind::general);
  if (!to || to == this) return false;
  send_away(fibril, *to, false);
  return true;
}

}  // namespace m31::runtime
