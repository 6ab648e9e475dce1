// What a processor does with the messages of others.
#include "kernel/base/ensure.h"
#include "runtime/execution/liveness/quiescence.h"
#include "runtime/execution/scheduler/offloader.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/scheduler.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {

void Processor::tell_withdrawn(Waiter& waiter) {
  if (waiter.processor == index_)
    came_back(*waiter.fibril);
  else
    post(scheduler_.processor(waiter.processor), {.kind = MessageKind::withdrawn, .subject = &waiter});
}

void Processor::post_to_itself(const ProcessorMessage& message) {
  ENSURE(offloader_ != nullptr, index_);
  offloader_->groups().loans.deliver(message);
}

bool Processor::receive_messages() {
  if (queues_.has_overflow()) queues_.flush_overflow();
  TimeBudget budget(now_ns_, poll_budget_ns);
  const bool any = queues_.receive(scheduler_.processor_count(), [&](const ProcessorMessage& message) {
    on_message(message);
    return !budget.is_over();
  });
  if (any) now_ns_ = monotonic_ns();
  return any;
}

void Processor::on_message(const ProcessorMessage& message) {
  Processor& from = scheduler_.processor(message.from);
  auto* channel = static_cast<Channel*>(message.subject);
  auto* waiter = static_cast<Waiter*>(message.subject);
  auto* session = static_cast<SessionState*>(message.subject);
  // A channel may have moved on; what concerns it follows by the same queue, so the order stays.
  const auto moved_on = [&](Channel& c) {
    if (c.home() == this) return false;
    post(scheduler_.home_of(c), message);
    return true;
  };
  switch (message.kind) {
    case MessageKind::operate:
      if (!moved_on(*waiter->channel)) operate(*waiter);
      break;
    case MessageKind::settled:
      finish_wait(*waiter);
      break;
    case MessageKind::withdraw:
      if (moved_on(*waiter->channel)) break;
      if (waiter->is_linked()) {
        waiter->channel->withdraw(*waiter);
        settle(*waiter, WaitOutcome::withdrawn);
      }
      tell_withdrawn(*waiter);
      break;
    case MessageKind::withdrawn:
      came_back(*waiter->fibril);
      break;
    case MessageKind::dropped:
      if (!moved_on(*channel)) dropped_here(*channel, message.number == 1);
      break;
    case MessageKind::unwatched:
      unwatched(*channel);
      break;
    case MessageKind::exit_message:
      deliver_exit_message(*channel, message.value, message.number & 1, message.number & 2,
                           static_cast<SessionState*>(message.object));
      break;
    case MessageKind::move_channel:
      if (moved_on(*channel)) break;
      move_channel(*channel, scheduler_.processor(static_cast<std::uint16_t>(message.number)),
                   *static_cast<FibrilRecord*>(message.object));
      break;
    case MessageKind::channel_moved:
      channel_colocated(*static_cast<FibrilRecord*>(message.object));
      break;
    case MessageKind::steal_request:
      answer_steal_request(from);
      break;
    case MessageKind::fibril:
      take_in(*static_cast<FibrilRecord*>(message.subject), *static_cast<SessionState*>(message.object),
              message.number);
      break;
    case MessageKind::steal_refused:
      steal_pending_ = false;
      break;
    case MessageKind::say: {
      std::unique_ptr<Event> event(static_cast<Event*>(message.object));
      session->emit(std::move(*event));
      session->messages_in_flight.fetch_sub(1, std::memory_order_relaxed);
      break;
    }
    case MessageKind::stop:
      kill_cancelled(*session, message.number);
      break;
    case MessageKind::probe:
      answer_probe(from, *session, message);
      break;
    case MessageKind::at_rest:
    case MessageKind::busy:
      session->quiescence.answer(*this, *session, message);
      break;
    case MessageKind::trouble: {
      std::unique_ptr<Trouble> trouble(static_cast<Trouble*>(message.object));
      report_trouble(*session, std::move(*trouble));
      session->messages_in_flight.fetch_sub(1, std::memory_order_relaxed);
      break;
    }
  }
}

}  // namespace m31::runtime
