// Sharing work by asking. A processor that has more than it can do shows a surplus, and wakes (or
// starts) a worker; a worker with nothing to do asks the processors that show one; who is asked gives half
// of what is worth moving. Worth moving is a fibril that used up its last slice of fuel, or any while each run
// takes long: two fibrils that only talk to each other stay together, where a message costs no atomic.
//
// A leg ends when its fuel is used up, mostly after a millisecond; but a word on a large value, or a collection, is one step. A fibril
// that lost its processor over one (stall_monitor.h), and those of the same function that are begun later, go to the slow lane: workers that run nothing else,
// one for each core, one leg at a time.
//
// Also here: fibrils that go to another processor because of their channels. A select works on channels of its own
// processor only, so one that names others goes to its session's home and has the channels brought there for
// good. Channels only ever move to a session's home, so this ends.
#include <string>
#include <utility>

#include "kernel/base/ensure.h"
#include "runtime/node/node.h"
#include "runtime/scheduler/processor.h"
#include "runtime/scheduler/session_state.h"

namespace m31::runtime {

namespace {
constexpr std::size_t gift_fibrils_max = 64, looked_at_max = 1000;
}

void Processor::update_surplus() {
  const bool surplus = queue_.size() >= 2 && (heavy_ > 0 || turns_are_long_);
  if (surplus != surplus_.load(std::memory_order_relaxed)) surplus_.store(surplus, std::memory_order_relaxed);
  if (surplus) node_.offer_work(*this);
}

void Processor::look_for_work() {
  if (asked_ || !takes_work()) return;
  const std::uint16_t count = node_.processor_count();
  for (std::uint16_t n = 0; n < count; ++n) {
    const std::uint16_t i = static_cast<std::uint16_t>((ask_next_ + n) % count);
    if (i == index_) continue;
    Processor& other = node_.processor(i);
    if (!other.has_surplus() || (other.lane_ == Lane::slow) != (lane_ == Lane::slow)) continue;
    asked_ = true;
    ask_next_ = static_cast<std::uint16_t>(i + 1);
    post(other, {.kind = ParcelKind::ask});
    return;
  }
}

void Processor::give_work(Processor& to) {
  std::size_t movable = turns_are_long_ ? queue_.size() : heavy_;
  if (queue_.size() < 2) movable = 0;
  std::size_t gift = (movable + 1) / 2;
  if (gift > gift_fibrils_max) gift = gift_fibrils_max;
  RunQueue kept;
  std::size_t given = 0;
  for (std::size_t i = 0; i < looked_at_max && given < gift; ++i) {
    FibrilRecord* fibril = queue_.pop(now_ns_);
    if (!fibril) break;
    const bool moves = !fibril->is_root && (fibril->is_heavy || turns_are_long_) &&
                       !fibril->part->session->wants_dead(*fibril);
    if (!moves) {
      fibril->is_heavy ? kept.push_busy(fibril) : kept.push(fibril);
      continue;
    }
    ++given;
    send_away(*fibril, to, false);
  }
  queue_.put_before(kept);
  if (given == 0) post(to, {.kind = ParcelKind::nothing});
}

void Processor::set_apart(FibrilRecord& fibril, clockid_t clock) {
  ENSURE(fibril.state == FibrilState::running || fibril.state == FibrilState::ending, fibril.id);   // nobody wakes it
  fibril.is_apart = true;
  ++fibril.part->outside;                        // it is not at rest
  ++apart_;
  if (watch_) {
    watch_->end_leg(clock);
    watch_->end_turn(clock);
  }
  if (!std::exchange(fibril.is_slow, true) && !fibril.is_root) node_.slow_functions().add(fibril.instance);
  next_timer_ns_.store(timers_.next_deadline_ns(), std::memory_order_relaxed);
  sleeper_.prepare();
  if (!is_idle()) sleeper_.cancel();
}

bool Processor::waits_for_driver() const {
  if (is_driven()) return false;
  const std::uint64_t timer_ns = next_timer_ns_.load(std::memory_order_relaxed);
  return !is_asleep() || (timer_ns && timer_ns <= monotonic_ns());
}

void Processor::rejoined(FibrilRecord& fibril) {
  fibril.is_apart = false;
  --fibril.part->outside;
  --apart_;
  node_.relief().wake();                         // its leg goes on, and may last again
  if (watch_) {
    watch_->begin_turn();
    watch_->begin_leg(fibril.instance);
  }
  if (!fibril.extra_ || !fibril.extra_->ended) return;
  const std::unique_ptr<Trouble> why = std::move(fibril.extra_->ended);
  vm::kill(*fibril.vm, why->kind, why->message);
}

// Before a leg of one that is in the wrong place. False when it has to stay.
bool Processor::goes_to_its_lane(FibrilRecord& fibril) {
  if (fibril.is_root || fibril.is_gathered || fibril.is_paused || fibril.part->session->wants_dead(fibril)) return false;
  if (node_.workers_max() == 0) return false;
  Processor* to = node_.worker(fibril.is_slow ? Lane::slow : Lane::work);
  if (!to || to == this) return false;
  send_away(fibril, *to, false);
  return true;
}

void Processor::send_away(FibrilRecord& fibril, Processor& to, bool calls_again) {
  if (fibril.is_heavy) --heavy_;
  SessionState* session = fibril.part->session;
  if (traces_) trace(fibril, "moves to processor " + std::to_string(to.index_));
  release(fibril);
  fibril.part = nullptr;
  fibril.state = FibrilState::runnable;
  post(to, {.kind = ParcelKind::give, .number = calls_again, .subject = &fibril,
            .value = reinterpret_cast<std::uint64_t>(session)});
}

void Processor::take_in(FibrilRecord& fibril, SessionState& session, bool calls_again) {
  asked_ = false;
  adopt(fibril, session);
  if (calls_again) {
    vm::retry(*fibril.vm);
    fibril.is_gathered = true;
  }
  std::exchange(fibril.is_heavy, false) || fibril.legs == 0 ? requeue(fibril) : make_runnable(fibril);
}

void Processor::leave_for(FibrilRecord& fibril, Processor& to) {
  fibril.state = FibrilState::gathering;         // until `run` has returned
  leaving_ = &fibril;
  leaving_for_ = &to;
}

bool Processor::gather(FibrilRecord& fibril, Channel& channel) {
  if (channel.home() == this) return false;
  Processor& home = *fibril.part->session->home;
  if (&home != this) {
    leave_for(fibril, home);
    return true;
  }
  fibril.state = FibrilState::gathering;
  post(*static_cast<Processor*>(channel.home()),
       {.kind = ParcelKind::bring, .subject = &channel, .value = reinterpret_cast<std::uint64_t>(this),
        .more = reinterpret_cast<std::uint64_t>(&fibril)});
  return true;
}

void Processor::bring(Channel& channel, Processor& to, FibrilRecord& fibril) {
  if (&to == this) return gathered(fibril);      // it came with another fibril's select
  // Selects that wait at it here have to follow: each does its call again and finds the channel elsewhere.
  while (Waiter* arm = channel.find_select_arm()) {
    FibrilRecord& follower = *arm->fibril;
    if (follower.extra().timer.is_set()) back_from_outside(follower);
    leave_select(follower);
    resume_again(follower);
  }
  channel.move_to(&to);
  post(to, {.kind = ParcelKind::brought, .subject = &channel, .more = reinterpret_cast<std::uint64_t>(&fibril)});
}

void Processor::gathered(FibrilRecord& fibril) {
  if (fibril.dying != FibrilRecord::Dying::no) return came_back(fibril);
  resume_again(fibril);
}

}  // namespace m31::runtime
