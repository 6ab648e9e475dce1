// Channels as a running fibril sees them. Both ends on one processor: a copy from heap to heap, no atomic and
// no system call. Otherwise the fibril's waiter goes to the channel's home and comes back with the outcome.
#include "kernel/base/ensure.h"
#include "runtime/execution/channels/closed_end.h"
#include "runtime/execution/channels/message_copy.h"
#include "runtime/execution/channels/send_errors.h"
#include "runtime/execution/fibrils/fibril_host.h"
#include "runtime/execution/fibrils/fibril_spans.h"
#include "runtime/isolation/sandbox/sandbox.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/scheduler.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {

using vm::HostCall;
using vm::HostStatus;

namespace {

vm::HostObject* object_of(vm::Slot handle) { return vm::as<vm::Handle>(handle)->object; }
bool is_closed(vm::HostObject* object) { return object == &closed_end; }
Channel& channel_of_sender(vm::HostObject* object) { return static_cast<SenderEnd*>(object)->channel(); }
Channel& channel_of_receiver(vm::HostObject* object) { return static_cast<ReceiverEnd*>(object)->channel(); }

// What a fibril sends. A large value is copied before anything is decided, while others run; the rest when it is known where it goes.
class Outgoing {
 public:
  Outgoing(FibrilRecord& fibril, const Channel& channel, const vm::Slot& value)
      : heap_(vm::heap_of(*fibril.vm)), value_(value), is_ref_(channel.carries_references()), is_packed_(is_large(heap_, value, is_ref_)) {
    fibril.has_handed_over = false;
    if (!is_packed_) [[likely]] return;
    std::uint64_t handed = 0;
    {
      const DetachedSection detached(fibril);
      // After a restart, a durable session would have to send the list again.
      handed = fibril.part->session->is_durable ? 0 : pack_by_hand_over(heap_, value);
      packed_ = handed ? handed : pack(heap_, value, true);
    }
    fibril.has_handed_over = handed != 0;
  }
  ~Outgoing() {
    if (is_packed_) discard_packed(packed_, true);
  }
  Outgoing(const Outgoing&) = delete;
  bool is_packed() const { return is_packed_; }
  std::uint64_t take() { return std::exchange(is_packed_, false) ? packed_ : pack(heap_, value_, is_ref_); }

 private:
  vm::Heap& heap_;
  const vm::Slot& value_;                        // a register: a root
  const bool is_ref_;
  bool is_packed_;
  std::uint64_t packed_ = 0;
};

// Takes a message in. A large one is copied while others run.
vm::Slot incoming(FibrilRecord& fibril, std::uint64_t packed, bool is_ref) {
  if (!is_large_packed(packed, is_ref)) [[likely]] return unpack(vm::heap_of(*fibril.vm), packed, is_ref);
  const DetachedSection detached(fibril);
  return unpack(vm::heap_of(*fibril.vm), packed, true);
}

// It is not inlined, so that a wait at a channel of the same processor saves no registers.
[[gnu::noinline]] void lend_to_home(Processor& here, FibrilRecord& fibril, Channel& channel) {
  if (FibrilSpans* spans = spans_of(fibril)) spans->note_line();   // The home cannot look at this fibril's stack.
  Processor& home = here.scheduler().home_of(channel);
  fibril.waiter.lent_to = home.index();
  here.post(home, {.kind = MessageKind::operate, .subject = &fibril.waiter});
}

}  // namespace

HostStatus FibrilHost::make_channel(HostCall& call, std::uint32_t capacity) {
  const AttachedSection attached;
  const types::Type* item = call.result_type->args[0]->args[0];
  Sandbox* sandbox = record_of(call.fibril).sandbox;
  if (sandbox)
    if (const Sandbox* refusing = sandbox->try_charge(Resource::channels, 1)) return end_offender(call, refusing->describe(Resource::channels));
  Channel* channel = processor_.make_channel(capacity, item->is_ref);
  if (sandbox) channel->charge_to(*sandbox, true);
  *call.result = pair_of_ends(vm::heap_of(call.fibril), *channel, *channel);
  return HostStatus::done;
}

// A fibril that does little but talk to another processor is better off there: it moves, and does its call there.
bool FibrilHost::goes_home(FibrilRecord& fibril, Channel& channel) {
  constexpr unsigned remote_channel_calls_max = 32;   // without using up a slice of fuel between them
  if (channel.home() == &processor_ || fibril.is_root) return false;
  if (++fibril.remote_channel_calls <= remote_channel_calls_max) return false;
  fibril.remote_channel_calls = 0;
  if (channel.home()->index() == processor_.index()) return false;   // It is lent to a group.
  processor_.move_to(fibril, processor_.scheduler().home_of(channel));
  return true;
}

// Parks the fibril with its waiter in the line here, or on its way to the home.
void FibrilHost::park(FibrilRecord& fibril, Channel& channel) {
  Waiter& waiter = fibril.waiter;
  fibril.state = FibrilState::at_channel;
  if (channel.home() == &processor_) {
    channel.wait(waiter);
    return;
  }
  lend_to_home(processor_, fibril, channel);
}

// To a receiver that has left its line for it: should there be no memory to copy the message, both hear of that.
template <class Pack>
void FibrilHost::hand_over(const HostCall& call, Waiter& receiver, Pack pack_message) {
  try {
    receiver.value = pack_message();
  } catch (const std::bad_alloc&) {
    receiver.value = pack(vm::heap_of(call.fibril), vm::memory_error(), true);
    processor_.settle(receiver, WaitOutcome::failed);
    throw;
  }
  processor_.settle(receiver, WaitOutcome::done);
}

HostStatus FibrilHost::send(HostCall& call) {
  const AttachedSection attached;
  if (flush_first(call)) return HostStatus::blocked;
  vm::HostObject* object = object_of(call.args[0]);
  if (is_closed(object)) return call.raise(ErrorKind::closed, closed_end_message);
  Channel& channel = channel_of_sender(object);
  FibrilRecord& fibril = record_of(call.fibril);
  if (goes_home(fibril, channel)) return HostStatus::blocked;   // before it is charged, for it will be there
  if (fibril.sandbox) [[unlikely]]
    if (const Sandbox* refusing = fibril.sandbox->try_charge(Resource::messages, 1)) return end_offender(call, refusing->describe(Resource::messages));
  Outgoing message(fibril, channel, call.args[1]);
  if (channel.home() == &processor_) {
    Waiter* receiver = nullptr;
    switch (channel.begin_send(receiver)) {
      case SendStep::hand_over:
        record_hand_over<Acting::running>(channel, fibril, *receiver);
        if (receiver->processor == processor_.index() && receiver->fibril->dying == FibrilRecord::Dying::no && !receiver->select && !message.is_packed()) {
          // The short way: straight into the receiver's heap.
          FibrilRecord& other = *receiver->fibril;
          processor_.resume_with(other, [&] { return send_across(vm::heap_of(*other.vm), vm::heap_of(call.fibril), call.args[1], channel.carries_references()); });
        } else {
          hand_over(call, *receiver, [&] { return message.take(); });
        }
        *call.result = 0;
        return HostStatus::done;
      case SendStep::store:
        channel.store(message.take());
        record_send<Acting::running>(channel, fibril);
        *call.result = 0;
        return after_queueing(call);
      case SendStep::closed: return call.raise(ErrorKind::closed, channel.why_send_fails());
      case SendStep::wait: break;
    }
  }
  Waiter& waiter = fibril.waiter;
  waiter.channel = &channel;
  waiter.select = nullptr;
  waiter.sends = true;
  waiter.outcome = WaitOutcome::pending;
  waiter.value = message.take();
  park(fibril, channel);
  return HostStatus::blocked;
}

// Raises the error value of another fibril: this one parks for a moment and goes on with it.
HostStatus FibrilHost::raise_value(FibrilRecord& fibril, vm::Slot boxed) {
  fibril.state = FibrilState::runnable;
  processor_.error_to_raise_ = boxed;
  return HostStatus::blocked;
}

HostStatus FibrilHost::receive(HostCall& call) {
  const AttachedSection attached;
  Channel& channel = channel_of_receiver(object_of(call.args[0]));
  FibrilRecord& fibril = record_of(call.fibril);
  if (fibril.extra_ && processor_.is_commit_due(fibril) && flush_first(call)) [[unlikely]] return HostStatus::blocked;
  if (channel.home() == &processor_) {
    std::uint64_t value = 0;
    Waiter* sender = nullptr;
    switch (channel.begin_receive(value, sender)) {
      case ReceiveStep::got:
        record_take<Acting::running>(channel, fibril, sender);
        if (sender) processor_.settle(*sender, WaitOutcome::done);
        *call.result = incoming(fibril, value, channel.carries_references());
        return HostStatus::done;
      case ReceiveStep::ended: return call.raise(ErrorKind::ended, ended_message);
      case ReceiveStep::failed:
        record_receive<Acting::running>(channel, fibril);
        return raise_value(fibril, unpack(vm::heap_of(call.fibril), value, true));
      case ReceiveStep::wait: break;
    }
  }
  // Others keep their writes until those are due, for a flush at each message would cost an fsync.
  if (has_writes(fibril) && (fibril.extra_->has_watched || fibril.extra_->awaits_clone) && flush_first(call)) return HostStatus::blocked;
  if (goes_home(fibril, channel)) return HostStatus::blocked;
  Waiter& waiter = fibril.waiter;
  waiter.channel = &channel;
  waiter.select = nullptr;
  waiter.sends = false;
  waiter.outcome = WaitOutcome::pending;
  park(fibril, channel);
  return HostStatus::blocked;
}

// Closes this end only; clones of it that others hold stay open, unless that would be a deadlock (runtime/execution/liveness/closed_channels.h).
HostStatus FibrilHost::close(HostCall& call) {
  const AttachedSection attached;
  if (flush_first(call)) return HostStatus::blocked;
  auto* handle = vm::as<vm::Handle>(call.args[0]);
  vm::HostObject* object = std::exchange(handle->object, &closed_end);
  if (!is_closed(object)) {
    channel_of_sender(object).note_closed_sender();
    record_of(call.fibril).part->session->reclaim.hurry();
  }
  object->drop();
  *call.result = 0;
  return HostStatus::done;
}

HostStatus FibrilHost::parent(HostCall& call, bool receiver) {
  const AttachedSection attached;
  FibrilRecord& fibril = record_of(call.fibril);
  if (!fibril.out) return call.raise(ErrorKind::closed, "PARENT: this fibril has no parent");
  vm::HostObject* end = receiver ? static_cast<vm::HostObject*>(&fibril.in->receiver_end) : &fibril.out->sender_end;
  end->retain();
  *call.result = vm::make_handle(vm::heap_of(call.fibril), end);
  return HostStatus::done;
}

// Arms are tried in the order written; if none is ready, all wait, and the first to become ready wins. An arm whose
// channel has ended is left out; when all have, the select raises Ended.
HostStatus FibrilHost::select(HostCall& call, std::uint32_t arm_count) {
  const AttachedSection attached;
  enum Kind : vm::Slot { receive_arm = 0, send_arm = 1, after_arm = 2 };
  if (flush_first(call)) return HostStatus::blocked;
  FibrilRecord& fibril = record_of(call.fibril);
  const auto channel_at = [&](std::uint32_t i) -> Channel* {
    const vm::Slot kind = call.args[3 * i];
    if (kind == after_arm) return nullptr;
    vm::HostObject* object = object_of(call.args[3 * i + 1]);
    if (kind == send_arm) return is_closed(object) ? nullptr : &channel_of_sender(object);
    return &channel_of_receiver(object);
  };
  for (std::uint32_t i = 0; i < arm_count; ++i)
    if (Channel* channel = channel_at(i); channel && processor_.colocate_channel(fibril, *channel)) return HostStatus::blocked;

  bool some_ended = false, some_left = false;
  for (std::uint32_t i = 0; i < arm_count; ++i) {
    const vm::Slot kind = call.args[3 * i];
    Channel* channel = channel_at(i);
    if (kind == receive_arm && channel->has_ended()) {
      some_ended = true;
      continue;
    }
    some_left = some_left || kind != after_arm;
    if (kind == send_arm) {
      if (!channel) return call.raise(ErrorKind::closed, closed_end_message);
      if (!channel->can_send()) continue;
      if (fibril.sandbox) [[unlikely]]
        if (const Sandbox* refusing = fibril.sandbox->try_charge(Resource::messages, 1)) return end_offender(call, refusing->describe(Resource::messages));
      Waiter* receiver = nullptr;
      switch (channel->begin_send(receiver)) {
        case SendStep::hand_over:
          record_hand_over<Acting::running>(*channel, fibril, *receiver);
          hand_over(call, *receiver, [&] { return pack(vm::heap_of(call.fibril), call.args[3 * i + 2], channel->carries_references()); });
          break;
        case SendStep::store:
          channel->store(pack(vm::heap_of(call.fibril), call.args[3 * i + 2], channel->carries_references()));
          record_send<Acting::running>(*channel, fibril);
          break;
        case SendStep::closed: return call.raise(ErrorKind::closed, channel->why_send_fails());
        case SendStep::wait: ENSURE(false, channel->id());
      }
      *call.result = i;
      return after_queueing(call);
    }
    if (kind == receive_arm) {
      if (!channel->can_receive()) continue;
      std::uint64_t value = 0;
      Waiter* sender = nullptr;
      switch (channel->begin_receive(value, sender)) {
        case ReceiveStep::got:
          record_take<Acting::running>(*channel, fibril, sender);
          if (sender) processor_.settle(*sender, WaitOutcome::done);
          call.args[0] = incoming(fibril, value, channel->carries_references());
          *call.result = i;
          return HostStatus::done;
        case ReceiveStep::ended: return call.raise(ErrorKind::ended, ended_message);
        case ReceiveStep::failed:
          record_receive<Acting::running>(*channel, fibril);
          return raise_value(fibril, unpack(vm::heap_of(call.fibril), value, true));
        case ReceiveStep::wait: ENSURE(false, channel->id());
      }
    }
  }

  if (some_ended && !some_left) return call.raise(ErrorKind::ended, ended_message);

  auto select = std::make_unique<Select>();
  select->arms.reserve(arm_count);
  select->has_ended_arm = some_ended;
  std::uint64_t deadline_ns = 0;
  for (std::uint32_t i = 0; i < arm_count; ++i) {
    const vm::Slot kind = call.args[3 * i];
    if (kind == after_arm) {
      const auto wait_ns = static_cast<std::int64_t>(call.args[3 * i + 1]);
      const std::uint64_t at_ns = monotonic_ns() + static_cast<std::uint64_t>(wait_ns > 0 ? wait_ns : 0);
      if (deadline_ns == 0 || at_ns < deadline_ns) {
        deadline_ns = at_ns;
        select->timer_arm = static_cast<std::uint16_t>(i);
      }
      continue;
    }
    Channel* channel = channel_at(i);
    if (kind == receive_arm && channel->has_ended()) continue;
    if (kind == send_arm && fibril.sandbox) [[unlikely]]   // charged once this arm is the one; but there must be one left
      if (const Sandbox* full = fibril.sandbox->full(Resource::messages)) return end_offender(call, full->describe(Resource::messages));
    Waiter& arm = select->arms.emplace_back();
    arm.channel = channel;
    arm.fibril = &fibril;
    arm.select = select.get();
    arm.processor = processor_.index();
    arm.arm = static_cast<std::uint16_t>(i);
    arm.sends = kind == send_arm;
    if (arm.sends) arm.value = pack(vm::heap_of(call.fibril), call.args[3 * i + 2], channel->carries_references());
  }
  fibril.extra().select = std::move(select);
  for (Waiter& arm : fibril.extra().select->arms) arm.channel->wait(arm);
  fibril.state = FibrilState::selecting;
  if (deadline_ns) {
    processor_.block_on_external(fibril, FibrilState::selecting);
    processor_.set_timer(fibril, deadline_ns);
  }
  return HostStatus::blocked;
}

}  // namespace m31::runtime
