// The calls that the fibrils of a group make among themselves. They mean what they do in the shell
// (runtime/execution/fibrils/host_channels.cc), which also gets each call that a limit would refuse.
#include <algorithm>
#include <bit>

#include "kernel/base/ensure.h"
#include "kernel/code/call_site.h"
#include "kernel/vm/channel_calls.h"
#include "kernel/vm/environment.h"
#include "kernel/vm/group_verifier.h"
#include "runtime/base/concurrency/event_count.h"
#include "runtime/execution/channels/fibril_ids.h"
#include "runtime/execution/channels/message_copy.h"
#include "runtime/execution/channels/send_errors.h"
#include "runtime/execution/turns/turn_group.h"
#include "runtime/execution/turns/turn_limits.h"

namespace m31::runtime {

using vm::HostCall;
using vm::HostStatus;
using vm::SelectArmKind;

namespace {

// The shell shares large values between its fibrils, but a turn copies them.
constexpr std::size_t born_bytes_max = std::size_t{32} << 20;

std::size_t bytes_of_message(std::uint64_t packed, const Channel& channel) {
  const bool is_message = channel.carries_references() && packed;
  return sizeof packed + (is_message ? vm::held_bytes(std::bit_cast<const vm::Message*>(packed)) : 0);
}

SelectArmKind kind_of_arm(const HostCall& call, std::uint32_t arm) {
  return static_cast<SelectArmKind>(call.args[3 * std::size_t{arm}]);
}
vm::Slot operand_of_arm(const HostCall& call, std::uint32_t arm) { return call.args[3 * std::size_t{arm} + 1]; }
vm::Slot message_of_arm(const HostCall& call, std::uint32_t arm) { return call.args[3 * std::size_t{arm} + 2]; }

}  // namespace

// A call that is only left because the turn is about to end can be made by the next one.
HostStatus TurnGroup::leave_call(Member& member, bool is_possible) const {
  return block(member, is_possible && is_closing_ ? Standing::runnable : Standing::needs_shell);
}

// ------------------------------------------------------------------------------ channels and messages

TurnGroup::LocalChannel* TurnGroup::channel_of(vm::Slot handle, bool sender) const {
  vm::HostObject* const end = vm::as<vm::Handle>(handle)->object;
  if (outside_.is_proxy(end)) return nullptr;
  return static_cast<LocalChannel*>(sender ? &static_cast<SenderEnd*>(end)->channel()
                                           : &static_cast<ReceiverEnd*>(end)->channel());
}

TurnGroup::LocalChannel& TurnGroup::add_channel(std::uint64_t id, std::uint32_t capacity, bool carries_references) {
  ChannelHome* const home = this;
  LocalChannel& channel =
      *channels_.emplace_back(std::make_unique<LocalChannel>(home, id, capacity, carries_references));
  channel.place = channels_.size() - 1;
  return channel;
}

TurnGroup::LocalChannel& TurnGroup::make_for_call(HostCall& call, std::uint32_t capacity, const types::Type* item) {
  is_used_ = true;
  LocalChannel& channel = add_channel(terms_.first_channel_id + made_channels_++, capacity, item && item->is_ref);
  const vm::ChannelCall making = vm::ChannelCall::of(call.fibril);
  channel.maker = making.code;
  channel.site = making.site;
  return channel;
}

bool TurnGroup::has_room_for_channels() const {
  return channels_.size() + 2 <= lent_count_ + group_channels_max && made_channels_ + 2 <= made_channels_max;
}

std::uint64_t TurnGroup::pack_message(vm::Heap& from, vm::Slot value, const Channel& channel) {
  const std::uint64_t packed = pack(from, value, channel.carries_references());
  message_bytes_ += bytes_of_message(packed, channel);
  return packed;
}

void TurnGroup::forget_message(std::uint64_t packed, const Channel& channel) {
  message_bytes_ -= bytes_of_message(packed, channel);
}

void TurnGroup::discard_message(std::uint64_t packed, const Channel& channel) {
  forget_message(packed, channel);
  discard_packed(packed, channel.carries_references());
}

// This may be called within a collection, so those who wait hear of it after the slice.
void TurnGroup::end_dropped(Channel& channel, bool sender) {
  if (channel.drop_here(sender) && !std::exchange(channel.is_closing, true))
    closing_.push_back(static_cast<LocalChannel*>(&channel));
}

// Those who wait in vain make their calls again, which then raise the errors.
void TurnGroup::wind_up_channels() {
  while (!closing_.empty()) {
    LocalChannel& channel = *closing_.back();
    closing_.pop_back();
    for (std::uint64_t packed = 0;;) {
      Waiter* waiter = channel.is_closed() ? channel.next_receiver() : nullptr;
      if (!waiter && !channel.has_receivers()) waiter = channel.next_sender();
      if (waiter) {
        Member& member = *static_cast<MemberWaiter*>(waiter)->member;
        if (waiter->sends) discard_message(waiter->value, channel);
        sends_ -= waiter->sends && member.arms.empty();
        if (member.timeout_ns)
          vm::ChannelCall::of(*member.vm).shorten_timeouts(monotonic_ns() - member.selects_since_ns);
        leave_lines(member);
        vm::retry(*member.vm);
        wake(member);
      } else if (bool is_reference = false; !channel.has_receivers() && channel.take_queued(packed, is_reference)) {
        discard_message(packed, channel);
      } else {
        break;
      }
    }
    channel.is_closing = false;
    if (!channel.is_dead()) continue;
    limited_channels_ -= channel.is_limited;
    const std::size_t place = channel.place;
    channels_.back()->place = place;
    std::swap(channels_[place], channels_.back());
    channels_.pop_back();
  }
}

// ------------------------------------------------------------------------------------------ waiting

void TurnGroup::leave_lines(Member& member) {
  const auto leave = [this](Waiter& waiter) {
    if (!waiter.is_linked()) return;
    waiter.channel->withdraw(waiter);
    if (waiter.sends) discard_message(waiter.value, *waiter.channel);
  };
  leave(member.waiter);
  for (Waiter& arm : member.arms) leave(arm);
  member.arms.clear();
  member.timeout_ns = 0;
}

void TurnGroup::wake(Member& member) {
  member.standing = Standing::runnable;
  woken_.push_back(&member);
}

// REQUIRES: the waiter has left its line, and the value is in the heap of its fibril.
void TurnGroup::complete(Waiter& waiter, vm::Slot value) {
  Member& member = *static_cast<MemberWaiter&>(waiter).member;
  if (member.arms.empty()) {
    vm::complete(*member.vm, value);
  } else {
    sends_ += waiter.sends;
    vm::complete_select(*member.vm, waiter.arm, value);
    leave_lines(member);
  }
  ++saved_trips_;
  wake(member);
}

void TurnGroup::hand_over(Waiter& receiver, vm::Heap& from, vm::Slot value) {
  vm::Heap& to = vm::heap_of(*static_cast<MemberWaiter&>(receiver).member->vm);
  complete(receiver, send_across(to, from, value, receiver.channel->carries_references()));
}

SendStep TurnGroup::try_to_send(LocalChannel& channel, vm::Heap& from, vm::Slot value) {
  Waiter* receiver = nullptr;
  const SendStep step = channel.begin_send(receiver);
  if (step == SendStep::hand_over) hand_over(*receiver, from, value);
  if (step == SendStep::store) channel.store(pack_message(from, value, channel));
  saved_trips_ += step != SendStep::wait;
  return step;
}

ReceiveStep TurnGroup::try_to_receive(LocalChannel& channel, vm::Heap& to, vm::Slot& value) {
  Waiter* sender = nullptr;
  std::uint64_t packed = 0;
  const ReceiveStep step = channel.begin_receive(packed, sender);
  ENSURE(step != ReceiveStep::failed, channel.id());
  saved_trips_ += step != ReceiveStep::wait;
  if (step != ReceiveStep::got) return step;
  if (sender) complete(*sender, 0);
  forget_message(packed, channel);
  value = unpack(to, packed, channel.carries_references());
  return step;
}

// -------------------------------------------------------------------------------------------- calls

HostStatus TurnGroup::send(HostCall& call) {
  Member& member = member_of(call);
  LocalChannel* const channel = channel_of(call.args[0], true);
  const bool is_possible = channel && !member.has_writes() && sends_ < terms_.messages_left;
  if (!is_possible || is_closing_) return leave_call(member, is_possible);
  ++sends_;
  const SendStep step = try_to_send(*channel, vm::heap_of(call.fibril), call.args[1]);
  if (step == SendStep::closed) return call.raise(ErrorKind::closed, channel->why_send_fails());
  if (step != SendStep::wait) return call.answer(0);
  member.waiter.value = pack_message(vm::heap_of(call.fibril), call.args[1], *channel);
  member.waiter.channel = channel;
  member.waiter.sends = true;
  channel->wait(member.waiter);
  return block(member, Standing::waits);
}

HostStatus TurnGroup::receive(HostCall& call) {
  Member& member = member_of(call);
  LocalChannel* const channel = channel_of(call.args[0], false);
  if (!channel || is_closing_) return leave_call(member, channel != nullptr);
  vm::Slot value = 0;
  const ReceiveStep step = try_to_receive(*channel, vm::heap_of(call.fibril), value);
  if (step == ReceiveStep::ended) return call.raise(ErrorKind::ended, ended_message);
  if (step == ReceiveStep::got) return call.answer(value);
  member.waiter.channel = channel;
  member.waiter.sends = false;
  channel->wait(member.waiter);
  return block(member, Standing::waits);
}

HostStatus TurnGroup::close(HostCall& call) {
  Member& member = member_of(call);
  LocalChannel* const channel = channel_of(call.args[0], true);
  const bool is_possible = channel && !member.has_writes();
  if (!is_possible || is_closing_) return leave_call(member, is_possible);
  vm::HostObject* const closed = outside_.handles()[terms_.closed_sender];
  closed->retain();
  channel->note_closed_sender();
  std::exchange(vm::as<vm::Handle>(call.args[0])->object, closed)->drop();
  ++saved_trips_;
  return call.answer(0);
}

HostStatus TurnGroup::select(HostCall& call, std::uint32_t arm_count) {
  Member& member = member_of(call);
  bool is_possible = !member.has_writes();
  for (std::uint32_t arm = 0; arm < arm_count; ++arm) {
    const bool sends = kind_of_arm(call, arm) == SelectArmKind::send;
    if (kind_of_arm(call, arm) == SelectArmKind::after) continue;
    // A send that waits in a select is only counted when it is chosen, so other fibrils could overdraw a limit.
    is_possible &= channel_of(operand_of_arm(call, arm), sends) && (!sends || terms_.messages_left == UINT64_MAX);
  }
  if (!is_possible || is_closing_) return leave_call(member, is_possible);
  bool has_ended_arm = false, has_open_arm = false;
  for (std::uint32_t arm = 0; arm < arm_count; ++arm) {
    if (kind_of_arm(call, arm) == SelectArmKind::after) continue;
    const bool sends = kind_of_arm(call, arm) == SelectArmKind::send;
    LocalChannel& channel = *channel_of(operand_of_arm(call, arm), sends);
    (!sends && channel.has_ended() ? has_ended_arm : has_open_arm) = true;
    if (sends && channel.can_send()) {
      ++sends_;
      const SendStep step = try_to_send(channel, vm::heap_of(call.fibril), message_of_arm(call, arm));
      return step == SendStep::closed ? call.raise(ErrorKind::closed, channel.why_send_fails()) : call.answer(arm);
    }
    if (vm::Slot value = 0; !sends && !channel.has_ended() && channel.can_receive()) {
      try_to_receive(channel, vm::heap_of(call.fibril), value);
      call.args[0] = value;
      return call.answer(arm);
    }
  }
  return has_ended_arm && !has_open_arm ? call.raise(ErrorKind::ended, ended_message) : wait_in_select(call, arm_count);
}

HostStatus TurnGroup::wait_in_select(HostCall& call, std::uint32_t arm_count) {
  Member& member = member_of(call);
  member.arms.reserve(arm_count);
  for (std::uint32_t arm = 0; arm < arm_count; ++arm) {
    if (kind_of_arm(call, arm) == SelectArmKind::after) {
      if (member.timeout_ns == 0) member.selects_since_ns = monotonic_ns();
      const std::uint64_t at_ns =
          member.selects_since_ns + std::max<std::int64_t>(static_cast<std::int64_t>(operand_of_arm(call, arm)), 0);
      if (member.timeout_ns != 0 && at_ns >= member.timeout_ns) continue;
      member.timeout_ns = at_ns;
      member.timeout_arm = static_cast<std::uint16_t>(arm);
      next_timeout_ns_ = std::min(next_timeout_ns_, at_ns);
      continue;
    }
    const bool sends = kind_of_arm(call, arm) == SelectArmKind::send;
    LocalChannel& channel = *channel_of(operand_of_arm(call, arm), sends);
    if (!sends && channel.has_ended()) continue;
    MemberWaiter& waiter = member.arms.emplace_back();
    waiter.member = &member;
    waiter.channel = &channel;
    waiter.arm = static_cast<std::uint16_t>(arm);
    waiter.sends = sends;
    if (sends) waiter.value = pack_message(vm::heap_of(call.fibril), message_of_arm(call, arm), channel);
    channel.wait(waiter);
  }
  is_used_ = true;  // A select may have nothing but a timeout.
  return block(member, Standing::waits);
}

HostStatus TurnGroup::make_channel(HostCall& call, std::uint32_t capacity) {
  Member& member = member_of(call);
  const bool is_possible = member.may_create && has_room_for_channels() && limited_channels_ < terms_.channels_left;
  if (!is_possible || is_closing_) return leave_call(member, is_possible);
  LocalChannel& channel = make_for_call(call, capacity, call.result_type->args[0]->args[0]);
  channel.is_limited = true;
  ++limited_channels_;
  ++saved_trips_;
  return call.answer(pair_of_ends(vm::heap_of(call.fibril), channel, channel));
}

HostStatus TurnGroup::spawn(HostCall& call, const code::FnCode* code) {
  Member& parent = member_of(call);
  const vm::ChannelCall spawning = vm::ChannelCall::of(call.fibril);
  const bool is_possible = terms_.may_spawn && parent.may_create && !parent.has_writes() && has_room_for_channels() &&
                           vm::is_plain_spawn(spawning.code->call_sites[spawning.site]) &&
                           members_.size() < terms_.fibrils.size() + terms_.fibrils_left &&
                           born_bytes_ < born_bytes_max && vm::used_bytes(call.fibril) < born_bytes_max;
  if (!is_possible || is_closing_) return leave_call(parent, is_possible);
  if (members_.size() >= group_fibrils_max) {
    parent.awaits_room = true;
    return block(parent, Standing::runnable);
  }
  Member& child = add_member();
  child.vm = vm::make_fibril(code, {});
  vm::set_host_data(*child.vm, &child);
  for (std::uint32_t i = 0; i < call.arg_count; ++i) {
    const vm::Slot copy = copy_across(vm::heap_of(*child.vm), call.args[i], call.types[i]->is_ref);
    vm::argument_slots(*child.vm)[i] = copy;
  }
  vm::give_globals(*child.vm, call.fibril, *code->instance);
  has_lacked_memory_ |= !apply_limits_of(order_, *child.vm);
  child.function = code->instance;
  child.is_new = true;
  child.founder = parent.founder;
  child.parent = parent.id;
  child.id = child_id(parent.id, parent.spawned++);
  child.writes.calls = parent.writes.calls;
  child.standing = Standing::runnable;
  child.born_bytes = vm::used_bytes(*child.vm);
  born_bytes_ += child.born_bytes;
  LocalChannel& in = make_for_call(call, spawn_capacity, code->instance->in);
  LocalChannel& out = make_for_call(call, spawn_capacity, code->instance->out);
  out.is_output = true;
  (child.from_parent = &in.receiver_end)->retain();
  (child.to_parent = &out.sender_end)->retain();
  born_.push_back(&child);
  ++saved_trips_;
  return call.answer(pair_of_ends(vm::heap_of(call.fibril), in, out));
}

HostStatus TurnGroup::parent(HostCall& call, bool receiver) {
  Member& member = member_of(call);
  vm::HostObject* const end = receiver ? member.from_parent : member.to_parent;
  if (!end) return block(member, Standing::needs_shell);
  end->retain();
  return call.answer(vm::make_handle(vm::heap_of(call.fibril), end));
}

HostStatus TurnGroup::excuse(HostCall& call) {
  const std::size_t count = vm::list_count(call.args[0]);
  for (std::size_t i = 0; i < count; ++i)
    if (!channel_of(vm::list_at(call.args[0], i), false)) return block(member_of(call), Standing::needs_shell);
  for (std::size_t i = 0; i < count; ++i)
    channel_of(vm::list_at(call.args[0], i), false)->is_excused.store(true, std::memory_order_relaxed);
  return call.answer(0);
}

HostStatus TurnGroup::operation(HostCall& call, std::string_view name) {
  Member& member = member_of(call);
  // `sys.gather` ends with these two.
  if (name == "fibril.excuse") return excuse(call);
  if (name == "fibril.same" && vm::is_untyped_receiver(call.result_type)) {
    is_used_ = true;
    return call.answer(call.args[0]);
  }
  // The process waits for the answer of such a call, which must not hold up other fibrils.
  if ((members_.size() > 1 || member.has_earlier_writes) && kind_of_turn_call(name, order_.node_calls))
    return block(member, member.has_writes() ? Standing::needs_shell : Standing::needs_node);
  const HostStatus status = outside_.operation(call, name, member.writes);
  return status == HostStatus::blocked ? block(member, Standing::needs_shell) : status;
}

}  // namespace m31::runtime
