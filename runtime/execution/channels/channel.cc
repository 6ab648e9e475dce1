#include "runtime/execution/channels/channel.h"

#include <cstddef>
#include <utility>

#include "kernel/base/ensure.h"
#include "kernel/vm/message.h"
#include "runtime/execution/channels/send_errors.h"
#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {

thread_local constinit ChannelHome* this_home = nullptr;

// The ends lie inside their channel, so a handle costs no object of its own.
Channel& SenderEnd::channel() const {
  auto* bytes = reinterpret_cast<char*>(const_cast<SenderEnd*>(this));
  return *reinterpret_cast<Channel*>(bytes);
}
Channel& ReceiverEnd::channel() const {
  auto* bytes = reinterpret_cast<char*>(const_cast<ReceiverEnd*>(this));
  return *reinterpret_cast<Channel*>(bytes - sizeof(SenderEnd));
}

Channel* channel_behind(vm::HostObject* object) {
  if (object->identity() == 0) return nullptr;
  if (is_sender(*object)) return &static_cast<SenderEnd*>(object)->channel();
  if (object->role() == static_cast<std::uint8_t>(vm::HandleRole::receiver)) return &static_cast<ReceiverEnd*>(object)->channel();
  return nullptr;
}

vm::Slot pair_of_ends(vm::Heap& heap, Channel& to, Channel& from) {
  to.sender_end.retain();
  from.receiver_end.retain();
  vm::Root sender(heap, vm::make_handle(heap, &to.sender_end));
  vm::Root receiver(heap, vm::make_handle(heap, &from.receiver_end));
  vm::Slot pair = vm::make_fixed(heap, 2, 0b11);
  vm::field_slot(pair, 0) = sender.get();
  vm::field_slot(pair, 1) = receiver.get();
  return pair;
}

namespace {
void retain_end(Channel& channel, bool sender) {
  if (channel.home() == this_home && this_home->is_attached())
    channel.retain_here(sender);
  else
    channel.retain_elsewhere(sender);
}
void drop_end(Channel& channel, bool sender) {
  // Without a processor (a node being torn down) nobody is left who could care.
  if (this_home) this_home->end_dropped(channel, sender);
}
}  // namespace

void SenderEnd::retain() { retain_end(channel(), true); }
void SenderEnd::drop() { drop_end(channel(), true); }
void Channel::unwatch() {
  if (this_home) this_home->unwatched(*this);
}

std::uint64_t SenderEnd::identity() const { return channel().id(); }
void ReceiverEnd::retain() { retain_end(channel(), false); }
void ReceiverEnd::drop() { drop_end(channel(), false); }
std::uint64_t ReceiverEnd::identity() const { return channel().id(); }

Channel::Channel(ChannelHome* home, std::uint64_t id, std::uint32_t capacity, bool carries_references)
    : home_(home), id_(id), capacity_(capacity), references_(carries_references) {}

Channel::~Channel() {
  ENSURE(queue_.empty() && !senders_line_ && !receivers_line_, id_, queue_.size());
  let_go(kept_for_senders_);
  if (!sandbox_) return;
  if (is_counted_) sandbox_->refund(Resource::channels, 1);
  sandbox_->drop();
}

void Channel::keep_while_held(bool sender, vm::HostObject* adopted) {
  ENSURE(!kept_, id_);
  kept_ = adopted;
  kept_for_senders_ = sender;
}

void Channel::let_go(bool sender) {
  if (!kept_ || kept_for_senders_ != sender) return;
  std::exchange(kept_, nullptr)->drop();
}

void Channel::charge_to(Sandbox& sandbox, bool is_counted) {
  sandbox.retain();
  sandbox_ = &sandbox;
  is_counted_ = is_counted;
}

void Channel::charge_queued(std::uint64_t value, bool is_reference, int sign) {
  if (!sandbox_) [[likely]] return;
  const std::size_t bytes = sizeof value + (is_reference && value ? vm::held_bytes(reinterpret_cast<const vm::Message*>(value)) : 0);
  sandbox_->charge(Resource::memory, sign * static_cast<std::int64_t>(bytes));
}

SendStep Channel::begin_send(Waiter*& receiver) {
  receiver = nullptr;
  if (receivers_ == 0 || was_ended()) return SendStep::closed;
  if (receivers_line_) {
    receiver = pop(receivers_line_);
    ++taken_;
    return SendStep::hand_over;
  }
  return has_room() ? SendStep::store : SendStep::wait;
}

bool Channel::can_send() const {
  return receivers_ == 0 || was_ended() || receivers_line_ || has_room();
}

std::string_view Channel::why_send_fails() const {
  return was_ended() ? ended_channel_message : no_receiver_message;
}

bool Channel::can_receive() const { return !queue_.empty() || senders_line_ || is_closed(); }

void Channel::queue(std::uint64_t value, bool is_reference) {
  queue_.push(value);
  charge_queued(value, is_reference, 1);
}

ReceiveStep Channel::begin_receive(std::uint64_t& value, Waiter*& sender) {
  sender = nullptr;
  if (!queue_.empty()) {
    value = queue_.pop();
    ++taken_;
    charge_queued(value, references_ || (failed_ && queue_.empty()), -1);
    if (failed_ && queue_.empty()) {      // the error stands last
      failed_ = false;
      return ReceiveStep::failed;
    }
    if (senders_line_ && !failed_) {   // back-pressure gives way by one
      sender = pop(senders_line_);
      store(sender->value);
    }
    return ReceiveStep::got;
  }
  if (senders_line_) {
    sender = pop(senders_line_);
    value = sender->value;
    ++taken_;
    return ReceiveStep::got;
  }
  return is_closed() ? ReceiveStep::ended : ReceiveStep::wait;
}

void Channel::fail(std::uint64_t error) {
  ENSURE(!failed_, id_);
  failed_ = true;
  queue(error, true);
}

void Channel::wait(Waiter& waiter) {
  ENSURE(!waiter.is_linked(), id_);
  has_new_receiver_ |= !waiter.sends;
  Waiter*& line = waiter.sends ? senders_line_ : receivers_line_;
  if (!line) {
    waiter.next = waiter.previous = &waiter;
  } else {
    waiter.next = line->next;
    waiter.previous = line;
    line->next->previous = &waiter;
    line->next = &waiter;
  }
  line = &waiter;
}

void Channel::withdraw(Waiter& waiter) {
  ENSURE(waiter.is_linked() && waiter.channel == this, id_);
  Waiter*& line = waiter.sends ? senders_line_ : receivers_line_;
  if (waiter.next == &waiter) {
    line = nullptr;
  } else {
    waiter.previous->next = waiter.next;
    waiter.next->previous = waiter.previous;
    if (line == &waiter) line = waiter.previous;
  }
  waiter.next = waiter.previous = nullptr;
}

Waiter* Channel::pop(Waiter*& line) {
  if (!line) return nullptr;
  Waiter* first = line->next;
  if (first == line) {
    line = nullptr;
  } else {
    line->next = first->next;
    first->next->previous = line;
  }
  first->next = first->previous = nullptr;
  return first;
}

Waiter* Channel::find_select_arm() const {
  for (Waiter* line : {senders_line_, receivers_line_}) {
    if (!line) continue;
    Waiter* waiter = line;
    do {
      if (waiter->select) return waiter;
      waiter = waiter->next;
    } while (waiter != line);
  }
  return nullptr;
}

bool Channel::take_queued(std::uint64_t& value, bool& is_reference) {
  if (queue_.empty()) return false;
  value = queue_.pop();
  is_reference = references_ || (failed_ && queue_.empty());
  charge_queued(value, is_reference, -1);
  return true;
}

bool Channel::drop_here(bool sender) {
  auto& count = sender ? senders_ : receivers_;
  auto& elsewhere = sender ? senders_elsewhere_ : receivers_elsewhere_;
  --count;
  if (count <= 0) count += elsewhere.exchange(0, std::memory_order_relaxed);
  ENSURE(count >= 0, id_, static_cast<std::uint64_t>(sender));
  return count == 0;
}

}  // namespace m31::runtime
