// Work stealing by request, and the moving of fibrils between processors. A processor with more than it can do shows a
// surplus, and wakes or starts a worker. An idle worker sends a steal request to one that shows a surplus, and gets
// half of what is worth moving: fibrils that used up their last slice, or any while slices are long. Two fibrils that
// only talk to each other stay together, where a message costs no atomic operation.
#include <string>
#include <utility>

#include "runtime/execution/groups/circles.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/scheduler.h"
#include "runtime/execution/scheduler/session_state.h"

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
  // Of thousands that were spawned at once, those that have computed stand behind all that have not begun.
  const bool takes_new = cpu_bound_ >= stolen_fibrils_max;
  RunQueue kept;
  std::size_t given = 0;
  for (std::size_t i = 0; i < looked_at_max && given < wanted; ++i) {
    FibrilRecord* fibril = queue_.pop(now_ns_);
    if (!fibril) break;
    const bool moves = !fibril->is_root && !Circles::keeps(*fibril) &&
                       (fibril->used_full_slice || slices_are_long_ || (takes_new && fibril->slices == 0)) &&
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

void Processor::send_away(FibrilRecord& fibril, Processor& to, bool calls_again) {
  if (fibril.used_full_slice) --cpu_bound_;
  SessionState* session = fibril.part->session;
  if (traces_) trace(fibril, "moves to processor " + std::to_string(to.index_));
  session->moves.note_departure(fibril);
  release(fibril);
  fibril.part = nullptr;
  fibril.state = FibrilState::runnable;
  post(to, {.kind = MessageKind::fibril, .number = calls_again, .subject = &fibril, .object = session});
}

void Processor::take_in(FibrilRecord& fibril, SessionState& session, bool calls_again) {
  steal_pending_ = false;
  adopt(fibril, session);
  session.moves.note_arrival(fibril);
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

}  // namespace m31::runtime
