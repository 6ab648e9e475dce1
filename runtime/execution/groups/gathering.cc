#include "runtime/execution/groups/gathering.h"

#include <algorithm>
#include <bit>

#include "kernel/vm/look.h"
#include "kernel/vm/message.h"
#include "kernel/vm/saved_state.h"
#include "runtime/execution/scheduler/processor.h"

namespace m31::runtime {
namespace {

constexpr unsigned gathering_attempts = 4;

class Gatherer {
 public:
  Gatherer(const Processor& processor, const Circle& circle, std::span<FibrilRecord* const> runnable,
           const std::function<bool(const FibrilRecord&)>& may_come)
      : processor_(processor), circle_(circle), runnable_(runnable), may_come_(may_come) {}

  // A member that waits at a channel which cannot be lent has to stay, and with it go the ends that it holds.
  Gathering run() {
    for (unsigned attempt = 1;; ++attempt) {
      collect(attempt < gathering_attempts);
      std::erase_if(found_.channels, [this](const Gathering::HeldChannel& held) { return !may_lend(held); });
      std::unordered_set<const Channel*> lent;
      for (const Gathering::HeldChannel& held : found_.channels) lent.insert(held.channel);
      const std::size_t barred = barred_.size();
      for (const FibrilRecord* const member : found_.waiting)
        if (!waits_only_at(*member, lent)) barred_.insert(member);
      if (barred_.size() == barred) return std::move(found_);
    }
  }

 private:
  static bool waits_only_at(const FibrilRecord& member, const std::unordered_set<const Channel*>& lent) {
    if (member.state == FibrilState::at_channel) return lent.contains(member.waiter.channel);
    return std::ranges::all_of(member.extra_->select->arms,
                               [&](const Waiter& arm) { return !arm.is_linked() || lent.contains(arm.channel); });
  }

  void collect(bool takes_waiting) {
    found_ = {};
    places_.clear();
    taken_.clear();
    takes_waiting_ = takes_waiting;
    fibril_bytes_ = message_bytes_ = lent_count_ = 0;
    for (const FibrilRecord* const member : runnable_) count_ends(*member);
    for (std::size_t i = 0; i < found_.waiting.size(); ++i) count_ends(*found_.waiting[i]);
  }

  void count_ends(const FibrilRecord& member) {
    vm::visit_handles(*member.vm, [this](vm::HostObject* end) {
      if (Channel* const channel = channel_behind(end)) count_end(*channel, is_sender(*end));
    });
    if (member.out) count_end(*member.out, true);
    // An input that has ended is of no use, and would only make a lone fibril a group.
    if (member.in && member.in->home() == &processor_ && !member.in->has_ended()) count_end(*member.in, false);
  }

  void count_end(Channel& channel, bool sender) {
    if (channel.home() != &processor_) return;
    const auto [place, is_new] = places_.try_emplace(&channel, found_.channels.size());
    if (is_new) found_.channels.push_back({&channel});
    Gathering::HeldChannel& held = found_.channels[place->second];
    std::int64_t& count = sender ? held.senders : held.receivers;
    ++count;
    if (count > 1 || !takes_waiting_) return;
    channel.each_waiter([&](const Waiter& waiter) {
      if (waiter.sends != sender && waiter.processor == processor_.index()) consider(*waiter.fibril);
    });
  }

  void consider(FibrilRecord& waiting) {
    if (!circle_.members.contains(&waiting) || taken_.contains(&waiting) || barred_.contains(&waiting)) return;
    const bool can_repeat_call =
        waiting.state == FibrilState::selecting || !waiting.waiter.sends || !waiting.has_handed_over;
    if (waiting.dying != FibrilRecord::Dying::no || !can_repeat_call || !may_come_(waiting)) return;
    fibril_bytes_ += vm::used_bytes(*waiting.vm);
    if (fibril_bytes_ > gathered_bytes_max) return;
    taken_.insert(&waiting);
    found_.waiting.push_back(&waiting);
  }

  bool may_lend(const Gathering::HeldChannel& held) {
    Channel& channel = *held.channel;
    const bool is_inside = held.receivers > 0 && (held.senders > 0 || channel.count_of(true) == 0);
    // A select could not be made in a turn without all of its channels, even if one only brings a request to stop.
    if (!is_inside && !circle_.selected_channels.contains(channel.id())) return false;
    if (!channel.has_receivers() || channel.is_closing || channel.is_failed() || channel.was_ended() ||
        channel.keeps_anything() || (channel.sandbox() && channel.sandbox() != runnable_.front()->sandbox))
      return false;
    bool may = lent_count_ < group_channels_max;
    channel.each_waiter([&](const Waiter& waiter) { may = may && taken_.contains(waiter.fibril); });
    std::size_t bytes = message_bytes_;
    channel.each_queued([&](std::uint64_t value, bool is_reference) {
      const auto* const message = is_reference ? std::bit_cast<const vm::Message*>(value) : nullptr;
      bytes += sizeof value + (message ? vm::held_bytes(message) : 0);
      may = may && !(message && vm::has_handed_over_arrays(*message));
    });
    if (!may || bytes > gathered_bytes_max) return false;
    message_bytes_ = bytes;
    ++lent_count_;
    return true;
  }

  const Processor& processor_;
  const Circle& circle_;
  const std::span<FibrilRecord* const> runnable_;
  const std::function<bool(const FibrilRecord&)>& may_come_;
  Gathering found_;
  std::unordered_map<const Channel*, std::size_t> places_;
  std::unordered_set<const FibrilRecord*> taken_, barred_;
  std::size_t fibril_bytes_ = 0, message_bytes_ = 0, lent_count_ = 0;
  bool takes_waiting_ = true;
};

}  // namespace

Gathering gather(const Processor& processor, const Circle& circle, std::span<FibrilRecord* const> runnable,
                 const std::function<bool(const FibrilRecord&)>& may_come) {
  return Gatherer(processor, circle, runnable, may_come).run();
}

}  // namespace m31::runtime
