#include "runtime/execution/groups/circles.h"

#include <algorithm>

#include "kernel/vm/channel_calls.h"
#include "runtime/cluster/constellation/constellation.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/scheduler.h"
#include "runtime/execution/scheduler/session_state.h"
#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {
namespace {

constexpr std::size_t known_ends_max = 4 * group_fibrils_max, suspended_functions_max = 1000;
constexpr std::uint8_t gathering_rounds_max = 4;
constexpr std::uint64_t early_recall_ns_max = 250'000'000;

bool is_observed_or_bound(const FibrilExtra& extra) {
  return extra.trace || extra.profile || !extra.followed.empty() || extra.span_reading || extra.log ||
         extra.transaction || extra.has_watched || extra.awaits_clone || extra.call_limit || extra.resident ||
         extra.answers || extra.recording || extra.sealed_run || extra.pending_message || extra.opened ||
         extra.stopped_at;
}

}  // namespace

bool Circles::may_join(const FibrilRecord& fibril) const {
  const OffloadRecord* const record = offload_if_any(fibril);
  if (!record || (place_ == Place::automatic && !record->wishes.has_wishes())) return false;
  if (record->wishes.stays_here() || record->stays_for_good || record->migration) return false;
  if (has_due_writes(fibril, processor_.now_ns())) return false;  // Only a receive in the shell commits them.
  return fibril.instance && !fibril.is_recorded && !is_observed_or_bound(*fibril.extra_) &&
         !(fibril.sandbox && fibril.sandbox->has_hooks()) && !fibril.part->session->policies.governing(fibril.sandbox);
}

bool Circles::are_compatible(const FibrilRecord& one, const FibrilRecord& other) {
  return one.part == other.part && one.sandbox == other.sandbox &&
         offload_if_any(one)->wishes == offload_if_any(other)->wishes;
}

bool Circles::is_suspended(const FibrilRecord& fibril) const {
  const auto found = suspensions_.find(fibril.instance);
  return found != suspensions_.end() && found->second.lasts(processor_.now_ns());
}

void Circles::suspend(std::span<FibrilRecord* const> fibrils, std::uint64_t wasted_ns) {
  if (suspensions_.size() >= suspended_functions_max) suspensions_.clear();
  const std::uint64_t now_ns = monotonic_ns();
  for (const FibrilRecord* const fibril : fibrils) suspensions_[fibril->instance].begin(now_ns, wasted_ns);
}

// ------------------------------------------------------------------------------------------ joining

void Circles::note_turn_alone(FibrilRecord& fibril, bool was_short) {
  const bool is_at_channel =
      vm::status_of(*fibril.vm) == vm::RunStatus::blocked && !vm::ChannelCall::of(*fibril.vm).ends().empty();
  if (is_at_channel && (was_short || are_forced()) && may_join(fibril) && !is_suspended(fibril))
    offload_of(fibril).is_chatty = true;
  else if (!was_short || !is_at_channel)
    offload_of(fibril).is_chatty = false;
  if (!was_short && !offload_of(fibril).is_chatty) unseat(fibril);
}

// A circle and its channels share a processor. As for a select, they meet on that of their session.
bool Circles::brings_together(FibrilRecord& fibril, Channel& channel) {
  Processor& home = *fibril.part->session->home;
  if (&home == &processor_) return processor_.colocate_channel(fibril, channel);
  processor_.send_away(fibril, home, false);
  return true;
}

bool Circles::meet_partners(FibrilRecord& chatty) {
  const vm::ChannelCall call = vm::ChannelCall::of(*chatty.vm);
  OffloadRecord& record = offload_of(chatty);
  if (record.circle && record.circle->leader == &chatty) return false;
  for (vm::HostObject* const end : call.ends()) {
    Channel* const channel = channel_behind(end);
    if (!channel) continue;
    if (channel->home()->index() != processor_.index()) {
      if (vm::calls_host_next(*chatty.vm) && brings_together(chatty, *channel)) return true;
      continue;
    }
    if (!record.circle) seat(chatty, std::make_shared<Circle>());
    if (const auto partners = users_.find({channel->id(), !is_sender(*end)}); partners != users_.end())
      merge(chatty, partners->second.lock());
    if (users_.size() >= known_ends_max) users_.clear();
    users_[{channel->id(), is_sender(*end)}] = record.circle;
    if (record.circle->selected_channels.size() >= known_ends_max) record.circle->selected_channels.clear();
    if (call.kind == vm::ChannelCall::Kind::select) record.circle->selected_channels.insert(channel->id());
  }
  return false;
}

void Circles::merge(FibrilRecord& fibril, std::shared_ptr<Circle> other) {
  std::shared_ptr<Circle> own = offload_of(fibril).circle;
  if (!other || other == own || other->members.empty() || (own->leader && other->leader) ||
      own->members.size() + other->members.size() > group_fibrils_max ||
      !are_compatible(fibril, **other->members.begin()))
    return;
  if (own->leader || (!other->leader && own->members.size() > other->members.size())) std::swap(own, other);
  for (FibrilRecord* const member : own->members) offload_of(*member).circle = other;
  other->members.merge(own->members);
  other->selected_channels.merge(own->selected_channels);
  other->recall_after_ns = std::max(other->recall_after_ns, own->recall_after_ns);
  other->lost_ns = std::max(other->lost_ns, own->lost_ns);
}

void Circles::seat(FibrilRecord& fibril, const std::shared_ptr<Circle>& circle) {
  offload_of(fibril).circle = circle;
  circle->members.insert(&fibril);
}

void Circles::unseat(FibrilRecord& fibril) {
  OffloadRecord* const record = offload_if_any(fibril);
  if (!record || !record->circle) return;
  ends_turn(fibril);
  std::exchange(record->circle, nullptr)->members.erase(&fibril);
  record->calls_in_group = false;
}

void Circles::dissolve(FibrilRecord& of) {
  const std::shared_ptr<Circle> circle = offload_of(of).circle;
  if (!circle) return;
  release_gathered(*circle);
  for (FibrilRecord* const member : std::exchange(circle->members, {})) {
    OffloadRecord& record = offload_of(*member);
    record.circle.reset();
    record.is_chatty = record.calls_in_group = false;
  }
}

// ---------------------------------------------------------------------------------------- gathering

bool Circles::holds_back(FibrilRecord& leaving) {
  OffloadRecord* const record = offload_if_any(leaving);
  if (!record || !record->circle) return false;
  Circle& circle = *record->circle;
  if (!may_join(leaving)) return unseat(leaving), false;
  if (circle.leader && circle.leader != &leaving) {
    if (const auto slot = std::exchange(record->slot, std::nullopt)) constellation_.withdraw(slot->turn);
    circle.gathered.push_back(processor_.open_call(leaving, FibrilState::offloaded));
    if (circle.turn) constellation_.recall(std::exchange(circle.turn, 0));
    return true;
  }
  if (!std::exchange(circle.leader, &leaving)) circle.rounds = 0;
  const auto is_on_its_way = [&](const FibrilRecord* member) {
    return member != &leaving && member->state == FibrilState::runnable;
  };
  if (record->slot || circle.rounds >= gathering_rounds_max || std::ranges::none_of(circle.members, is_on_its_way))
    return false;
  ++circle.rounds;
  processor_.requeue(leaving);
  return true;
}

void Circles::has_left(FibrilRecord& leader, TurnId turn) {
  const std::shared_ptr<Circle>& circle = offload_of(leader).circle;
  if (!circle) return;
  circle->leader = &leader;
  if (!circle->gathered.empty()) return constellation_.recall(turn);
  circle->turn = turn;
  if (circle->recall_after_ns == 0) return;
  processor_.scheduler().options().run_after(
      std::chrono::ceil<std::chrono::milliseconds>(std::chrono::nanoseconds(circle->recall_after_ns)),
      [this, turn] { processor_.mailbox().post([this, turn] { constellation_.recall(turn); }); });
  // They grow again, up to the usual time between checkpoints.
  circle->recall_after_ns = circle->recall_after_ns < early_recall_ns_max ? 2 * circle->recall_after_ns : 0;
}

void Circles::release_gathered(Circle& circle) {
  circle.leader = nullptr;
  circle.turn = 0;
  for (const auto& call : std::exchange(circle.gathered, {}))
    if (FibrilRecord* const member = processor_.close_call(*call)) processor_.make_runnable(*member);
}

void Circles::ends_turn(FibrilRecord& fibril) {
  const OffloadRecord* const record = offload_if_any(fibril);
  if (record && record->circle && record->circle->leader == &fibril) release_gathered(*record->circle);
}

void Circles::stays(FibrilRecord& fibril) {
  OffloadRecord* const record = offload_if_any(fibril);
  if (!record) return;
  record->is_chatty = false;
  if (record->circle && record->circle->leader == &fibril) dissolve(fibril);
  unseat(fibril);
}

}  // namespace m31::runtime
