// Sharing work by asking. A processor that has more than it can do shows a surplus, and wakes (or
// starts) a worker; a worker with nothing to do asks the processors that show one; who is asked gives half
// of what is worth moving. Worth moving is a fibril that used up its last slice of fuel, or any while each run
// takes long: two fibrils that only talk to each other stay together, where a message costs no atomic.
//
// A slice ends when its fuel is used up, mostly after a millisecond; but a word on a large value, or a collection, is
// one step. A fibril that lost its processor over one (stall_monitor.h), and those of the same function that are begun
// later, go to the long-running workers: workers that run nothing else, one for each core, one slice at a time.
//
// Also here: fibrils that go to another processor because of their channels. A select works on channels of its own
// processor only, so one that names others goes to its session's home and has the channels brought there for
// good. Channels only ever move to a session's home, so this ends.
#include <string>
#include <utility>

#include "kernel/base/ensure.h"
#include "runtime/scheduler/processor.h"
#include "runtime/scheduler/scheduler.h"
#include "runtime/scheduler/session_state.h"

namespace m31::runtime {

namespace {
constexpr std::size_t stolen_fibrils_max = 64, looked_at_max = 1000;
}

void Processor::update_surplus() {
  const bool surplus = queue_.size() >= 2 && (cpu_bound_ > 0 || slices_are_long_);
  if (surplus != surplus_.load(std::memory_order_relaxed)) surplus_.store(surplus, std::memory_order_relaxed);
  if (surplus) scheduler_.offer_work(*this);
}

void Processor::steal_work() {
  if (steal_pending_ || !takes_work()) return;
  const std::uint16_t count = scheduler_.processor_count();
  for (std::uint16_t n = 0; n < count; ++n) {
    const std::uint16_t i = static_cast<std::uint16_t>((next_victim_ + n) % count);
    if (i == index_) continue;
    Processor& other = scheduler_.processor(i);
    if (!other.has_surplus() ||
        (other.worker_kind_ == WorkerKind::long_running) != (worker_kind_ == WorkerKind::long_running))
      continue;
    steal_pending_ = true;
    next_victim_ = static_cast<std::uint16_t>(i + 1);
    post(other, {.kind = MessageKind::steal_request});
    return;
  }
}

void Processor::answer_steal_request(Processor& to) {
  std::size_t movable = slices_are_long_ ? queue_.size() : cpu_bound_;
  if (queue_.size() < 2) movable = 0;
  std::size_t wanted = (movable + 1) / 2;
  if (wanted > stolen_fibrils_max) wanted = stolen_fibrils_max;
  RunQueue kept;
  std::size_t given = 0;
  for (std::size_t i = 0; i < looked_at_max && given < wanted; ++i) {
    FibrilRecord* fibril = queue_.pop(now_ns_);
    if (!fibril) break;
    const bool moves = !fibril->is_root && (fibril->used_full_slice || slices_are_long_) &&
                       !fibril->part->session->is_cancelled(*fibril);
    if (!moves) {
      fibril->used_full_slice ? kept.push_busy(fibril) : kept.push(fibril);
      continue;
    }
    ++given;
    send_away(*fibril, to, false);
  }
  queue_.put_before(kept);
  if (given == 0) post(to, {.kind = MessageKind::steal_refused});
}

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
  if (scheduler_.workers_max() == 0) return false;
  Processor* to = scheduler_.worker(fibril.is_long_running ? WorkerKind::long_running : WorkerKind::general);
  if (!to || to == this) return false;
  send_away(fibril, *to, false);
  return true;
}

void Processor::send_away(FibrilRecord& fibril, Processor& to, bool calls_again) {
  if (fibril.used_full_slice) --cpu_bound_;
  SessionState* session = fibril.part->session;
  if (traces_) trace(fibril, "moves to processor " + std::to_string(to.index_));
  release(fibril);
  fibril.part = nullptr;
  fibril.state = FibrilState::runnable;
  post(to, {.kind = MessageKind::fibril,
            .number = calls_again,
            .subject = &fibril,
            .value = reinterpret_cast<std::uint64_t>(session)});
}

void Processor::take_in(FibrilRecord& fibril, SessionState& session, bool calls_again) {
  steal_pending_ = false;
  adopt(fibril, session);
  if (calls_again) {
    vm::retry(*fibril.vm);
    fibril.is_pinned = true;
  }
  std::exchange(fibril.used_full_slice, false) || fibril.slices == 0 ? requeue(fibril) : make_runnable(fibril);
}

void Processor::move_to(FibrilRecord& fibril, Processor& to) {
  fibril.state = FibrilState::colocating;  // until `run` has returned
  leaving_ = &fibril;
  leaving_for_ = &to;
}

bool Processor::colocate_channel(FibrilRecord& fibril, Channel& channel) {
  if (channel.home() == this) return false;
  Processor& home = *fibril.part->session->home;
  if (&home != this) {
    move_to(fibril, home);
    return true;
  }
  fibril.state = FibrilState::colocating;
  post(scheduler_.home_of(channel), {.kind = MessageKind::move_channel,
                                     .number = index_,
                                     .subject = &channel,
                                     .more = reinterpret_cast<std::uint64_t>(&fibril)});
  return true;
}

void Processor::move_channel(Channel& channel, Processor& to, FibrilRecord& fibril) {
  if (&to == this) return channel_colocated(fibril);  // it came with another fibril's select
  // Selects that wait at it here have to follow: each does its call again and finds the channel elsewhere.
  while (Waiter* arm = channel.find_select_arm()) {
    FibrilRecord& follower = *arm->fibril;
    if (follower.extra().timer.is_set()) external_done(follower);
    leave_select(follower);
    resume_again(follower);
  }
  channel.move_to(&to);
  post(to, {.kind = MessageKind::channel_moved, .subject = &channel, .more = reinterpret_cast<std::uint64_t>(&fibril)});
}

void Processor::channel_colocated(FibrilRecord& fibril) {
  if (fibril.dying != FibrilRecord::Dying::no) return came_back(fibril);
  resume_again(fibril);
}

}  // namespace m31::runtime
