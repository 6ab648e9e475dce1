// What the steps of channels mean on a processor: messages are copied, fibrils wake, ends that nobody holds
// any more close their channel and free it.
#include <utility>

#include "kernel/base/ensure.h"
#include "runtime/cluster/offload/group_messages.h"
#include "runtime/execution/channels/message_copy.h"
#include "runtime/execution/channels/send_errors.h"
#include "runtime/execution/fibrils/fibril_spans.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/scheduler.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {

namespace {
constexpr unsigned steps_at_once = 200;          // of some µs, if each wakes a fibril
}

bool Processor::has_made_channel(std::uint64_t id) const {
  const std::uint64_t first = std::uint64_t{index_} << 40;
  return (id > first && id < first + next_channel_) || id >= turn_channel_ids;
}

Channel* Processor::make_channel(std::uint32_t capacity, bool carries_references) {
  // Shown as /chan/N; the processor's number, high up, keeps those made on others apart.
  const std::uint64_t id = (std::uint64_t{index_} << 40) + next_channel_++;
  return channels_.make(this, id, capacity, carries_references);
}

Channel* Processor::restore_channel(std::uint64_t id, std::uint32_t capacity, bool carries_references) {
  return channels_.make(this, id, capacity, carries_references);
}

// Does a lent waiter's operation, or lets it wait in the line.
void Processor::operate(Waiter& waiter) {
  Channel& channel = *waiter.channel;
  Waiter* other = nullptr;
  if (waiter.sends) {
    switch (channel.begin_send(other)) {
      case SendStep::hand_over:
        record_hand_over(channel, *waiter.fibril, *other);
        other->value = waiter.value;
        settle(*other, WaitOutcome::done);
        return settle(waiter, WaitOutcome::done);
      case SendStep::store:
        channel.store(waiter.value);
        record_send(channel, *waiter.fibril);
        return settle(waiter, WaitOutcome::done);
      case SendStep::wait: return channel.wait(waiter);
      case SendStep::closed: return settle(waiter, WaitOutcome::closed);
    }
  }
  switch (channel.begin_receive(waiter.value, other)) {
    case ReceiveStep::got:
      record_take(channel, *waiter.fibril, other);
      if (other) settle(*other, WaitOutcome::done);
      return settle(waiter, WaitOutcome::done);
    case ReceiveStep::wait: return channel.wait(waiter);
    case ReceiveStep::failed:
      record_receive(channel, *waiter.fibril);
      return settle(waiter, WaitOutcome::failed);
    case ReceiveStep::ended: return settle(waiter, WaitOutcome::ended);
  }
}

// The channel has done with `waiter`: on to its fibril, wherever that is.
void Processor::settle(Waiter& waiter, WaitOutcome outcome) {
  waiter.outcome = outcome;
  if (journal_) [[unlikely]] journal_->changed(*waiter.fibril);
  if (waiter.processor == index_)
    finish_wait(waiter);
  else
    post(scheduler_.processor(waiter.processor), {.kind = MessageKind::settled, .subject = &waiter});
}

void Processor::finish_wait(Waiter& waiter) {
  FibrilRecord& fibril = *waiter.fibril;
  const bool references = waiter.channel->carries_references();
  if (fibril.waits_anew) return came_back(fibril);
  if (fibril.dying != FibrilRecord::Dying::no) {
    // What was to be received is lost with its receiver; what was to be sent, only if it was not taken.
    const bool holds_one = waiter.sends ? waiter.outcome != WaitOutcome::done
                                        : waiter.outcome == WaitOutcome::done || waiter.outcome == WaitOutcome::failed;
    if (holds_one) discard_packed(waiter.value, references || waiter.outcome == WaitOutcome::failed);
    return came_back(fibril);
  }
  const bool is_select = waiter.select != nullptr;
  std::uint16_t arm = 0;
  if (is_select) {
    // One channel fewer to wait at; only when it was the last has the select ended.
    if (waiter.outcome == WaitOutcome::ended) {
      waiter.select->has_ended_arm = true;
      for (const Waiter& other : waiter.select->arms)
        if (other.is_linked()) return;
    }
    arm = waiter.arm;
    if (fibril.extra().timer.is_set()) external_done(fibril);
    leave_select(fibril, &waiter);
  }
  switch (waiter.outcome) {
    case WaitOutcome::done: {
      vm::Slot value = 0;
      const bool is_ref = references && !waiter.sends;
      if (is_select && waiter.sends && fibril.sandbox) fibril.sandbox->charge(Resource::messages, 1);   // the next one is refused
      if (!waiter.sends && is_large_packed(waiter.value, is_ref)) {
        fibril.extra().pending_message.reset(new PendingMessage{waiter.value, arm, is_select});
        return make_runnable(fibril);
      }
      if (!waiter.sends) {
        try {
          value = unpack(vm::heap_of(*fibril.vm), waiter.value, is_ref);
        } catch (const std::bad_alloc&) {
          return resume_error(fibril, vm::memory_error());
        }
      }
      return is_select ? resume_select(fibril, arm, value, is_ref) : resume(fibril, value);
    }
    case WaitOutcome::failed:
      try {
        return resume_error(fibril, unpack(vm::heap_of(*fibril.vm), waiter.value, true));
      } catch (const std::bad_alloc&) {
        return resume_error(fibril, vm::memory_error());
      }
    case WaitOutcome::ended:
      return resume_error(fibril, ErrorKind::ended, ended_message);
    case WaitOutcome::closed:
      discard_packed(waiter.value, references);
      return resume_error(fibril, ErrorKind::closed, waiter.channel->why_send_fails());
    case WaitOutcome::pending:
    case WaitOutcome::withdrawn: ENSURE(false, fibril.id, static_cast<std::uint64_t>(waiter.outcome));
  }
}

void Processor::receive_anew(FibrilRecord& fibril) {
  if (fibril.state == FibrilState::selecting) {
    for (const Waiter& arm : fibril.extra().select->arms)
      if (arm.sends) return;
    leave_select(fibril);
  } else {
    if (fibril.waiter.sends) return;
    if (!call_back_waiter(fibril)) {
      fibril.waits_anew = true;
      return;
    }
  }
  resume_again(fibril);
}

// Takes the arms of a select from their lines; the messages its send arms offered are not sent.
void Processor::leave_select(FibrilRecord& fibril, const Waiter* chosen) {
  FibrilExtra& extra = fibril.extra();
  timers_.cancel(extra.timer);
  for (Waiter& arm : extra.select->arms) {
    if (arm.is_linked()) arm.channel->withdraw(arm);
    if (&arm != chosen && arm.sends) discard_packed(arm.value, arm.channel->carries_references());
  }
}

// ------------------------------------------------------------------------------------ ends and counts

void Processor::dropped_here(Channel& channel, bool sender) {
  if (!channel.drop_here(sender)) return;
  if (journal_) [[unlikely]] journal_->changed(channel);
  // Waking those who wait may collect in their heaps and drop the other end: the outer call goes on with that, and frees the channel.
  const bool is_outer = !std::exchange(channel.is_closing, true);
  channel.let_go(sender);
  if (!is_outer) return;
  wind_up(channel);
  channel.is_closing = false;
  if (channel.is_dead()) dispose(channel);
}

void Processor::end_channel(Channel& channel) {
  if (journal_) journal_->changed(channel);
  channel.end();
  channel.is_closing = true;
  wind_up(channel);
  channel.is_closing = false;
}

// Tells those who wait that nobody will come any more, and throws away what nobody will receive. Of many only some at a time, so that others
// have their turns.
void Processor::wind_up(Channel& channel) {
  for (unsigned i = 0; i < steps_at_once; ++i) {
    std::uint64_t value = 0;
    bool is_reference = false;
    if (Waiter* receiver = channel.is_closed() ? channel.next_receiver() : nullptr)
      settle(*receiver, WaitOutcome::ended);
    else if (channel.has_receivers())
      return;
    else if (Waiter* sender = channel.next_sender())
      settle(*sender, WaitOutcome::closed);
    else if (channel.take_queued(value, is_reference))
      discard_packed(value, is_reference);
    else
      return;
  }
  channel.watch();
  mailbox_.post([this, &channel] { go_on_winding_up(channel); });
}

void Processor::go_on_winding_up(Channel& channel) {
  if (Processor& home = scheduler_.home_of(channel); &home != this)
    return home.mailbox_.post([&home, &channel] { home.go_on_winding_up(channel); });
  channel.is_closing = true;
  wind_up(channel);
  channel.is_closing = false;
  unwatched(channel);
}

void Processor::end_dropped(Channel& channel, bool sender) {
  const AttachedSection attached;
  if (channel.home() == this) return dropped_here(channel, sender);
  post(scheduler_.home_of(channel), {.kind = MessageKind::dropped, .number = sender, .subject = &channel});
}

void Processor::unwatched(Channel& channel) {
  const AttachedSection attached;
  if (channel.home() != this)
    return post(scheduler_.home_of(channel), {.kind = MessageKind::unwatched, .subject = &channel});
  channel.unwatch_here();
  if (channel.is_dead() && !channel.is_closing) dispose(channel);
}

void Processor::dispose(Channel& channel) {
  ENSURE(channel.queued() == 0, channel.id());
  if (journal_) [[unlikely]] journal_->ended(channel);
  channels_.destroy(&channel);
}

// The result or error of a fibril that has ended; there is always room for it.
void Processor::deliver_exit_message(Channel& channel, std::uint64_t message, bool is_error, bool is_reference, SessionState* waits) {
  if (channel.home() != this)
    return post(scheduler_.home_of(channel),
                {.kind = MessageKind::exit_message, .number = is_error + 2u * is_reference, .subject = &channel, .value = message,
                 .object = waits});
  if (!channel.has_receivers() || channel.is_failed()) {
    discard_packed(message, is_reference);
  } else if (Waiter* receiver = channel.next_receiver()) {
    channel.count_taken();
    record_receive(channel, *receiver->fibril);
    receiver->value = message;
    settle(*receiver, is_error ? WaitOutcome::failed : WaitOutcome::done);
  } else if (is_error) {
    channel.fail(message);
  } else {
    channel.store(message);
  }
  if (waits) waits->messages_in_flight.fetch_sub(1, std::memory_order_release);
}

// To wherever the channel lives.
void Processor::attach_lifetime(Channel& channel, bool is_sender, vm::HostObject* lifetime) {
  auto* home = &scheduler_.home_of(channel);
  home->mailbox().post([home, &channel, is_sender, lifetime] {
    if (channel.home() != home) return home->attach_lifetime(channel, is_sender, lifetime);
    channel.keep_while_held(is_sender, lifetime);
    if (is_sender) channel.sender_end.drop();
    else channel.receiver_end.drop();
  });
}

}  // namespace m31::runtime
