#include "runtime/execution/groups/group_turn.h"

#include <algorithm>

#include "kernel/vm/channel_calls.h"
#include "kernel/vm/look.h"
#include "runtime/base/concurrency/random.h"
#include "runtime/execution/channels/message_copy.h"
#include "runtime/execution/groups/gathering.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/session_state.h"
#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {
namespace {

bool holds_stream_handle(const FibrilRecord& fibril) {
  bool found = false;
  vm::visit_handles(*fibril.vm, [&](const vm::HostObject* object) {
    found |= object->role() == static_cast<std::uint8_t>(vm::HandleRole::stream);
  });
  return found;
}

std::uint64_t left_of(const Sandbox* sandbox, Resource resource) {
  const std::int64_t left = sandbox ? sandbox->left(resource) : INT64_MAX;
  return left == INT64_MAX ? UINT64_MAX : std::max<std::int64_t>(left, 0);
}

// A child only inherits an anchor, so any other wish could lead to a node that is not meant for it.
bool may_spawn_there(const FibrilRecord& leader) {
  const Steering& wishes = offload_if_any(leader)->wishes;
  return (!wishes.anchor.empty() || !wishes.has_wishes()) &&
         (!leader.sandbox || leader.sandbox->refusal("sys").empty());
}

}  // namespace

bool is_to_stop(const FibrilRecord& fibril) {
  return fibril.is_paused || is_cleaning_up(fibril) || vm::is_killed(*fibril.vm) || vm::is_over_memory(*fibril.vm) ||
         fibril.part->session->is_cancelled(fibril) || (fibril.sandbox && fibril.sandbox->over());
}

WorkerCalls worker_calls_of(const FibrilRecord& fibril) {
  // A sandbox would have to be asked at each call.
  if (fibril.sandbox) return fibril.sandbox->only_limits() ? WorkerCalls::clock_and_random : WorkerCalls::none;
  if (is_transacting(fibril)) return WorkerCalls::clock_and_random;
  if (!has_writes(fibril)) return WorkerCalls::empty_flush;
  return fibril.extra_->writes->is_full() ? WorkerCalls::clock_and_random : WorkerCalls::writes;
}

// ------------------------------------------------------------------------------------------ leaving

void GroupTurn::begin(Groups& groups, FibrilRecord& leader, const Reservation& slot, TurnOrder& order) {
  OffloadRecord& record = offload_of(leader);
  if (!groups.circles.may_join(leader) || holds_stream_handle(leader)) return groups.circles.unseat(leader);
  if (!record.circle && (leader.is_root || groups.circles.is_suspended(leader))) return;
  const auto turn = std::make_shared<GroupTurn>();
  turn->members_ = {&leader};
  turn->left_ns_ = monotonic_ns();
  GroupOrder& group = order.group.emplace();
  if (record.circle) turn->add_companions(groups, *record.circle, slot, group);
  if (leader.is_root && !turn->has_company()) return order.group.reset();
  turn->describe(groups.circles, slot, order);
  for (FibrilRecord* const member : turn->members_) offload_of(*member).group = turn;
}

void GroupTurn::add_companions(Groups& groups, Circle& circle, const Reservation& slot, GroupOrder& order) {
  Processor& processor = groups.processor;
  const auto may_come = [&](const FibrilRecord& fibril) {
    return groups.circles.may_join(fibril) && Circles::are_compatible(fibril, *members_.front()) &&
           !is_to_stop(fibril) && !holds_stream_handle(fibril);
  };
  std::size_t bytes = 0;
  for (const auto& call : std::exchange(circle.gathered, {})) {
    FibrilRecord* const fibril = call->fibril;
    if (!fibril) continue;
    if (bytes + vm::used_bytes(*fibril->vm) <= gathered_bytes_max && may_come(*fibril)) {
      bytes += vm::used_bytes(*fibril->vm);
      members_.push_back(fibril);
      continue;
    }
    groups.circles.unseat(*fibril);
    processor.make_runnable(*processor.close_call(*call));
  }
  runnable_count_ = members_.size();
  const Gathering gathering = gather(processor, circle, members_, may_come);
  for (FibrilRecord* const waiting : gathering.waiting) take_from_lines(processor, *waiting);
  for (FibrilRecord* const companion : members().subspan(1)) {
    offload_of(*companion).slot = slot;
    companion->since_ns = left_ns_;
    ++companion->slices;
  }
  for (const auto& [channel, senders, receivers] : gathering.channels) {
    departure_.channels.push_back(channel);
    order.channels.push_back({.has_other_senders = channel->count_of(true) > senders,
                              .has_other_receivers = channel->count_of(false) > receivers});
  }
  loan_ = {.turn = slot.turn, .channels = departure_.channels};
  groups.loans.lend(loan_);
}

// Its state stays blocked, and still has the message of a send, so it can make its call again there or here.
void GroupTurn::take_from_lines(Processor& processor, FibrilRecord& waiting) {
  if (waiting.state == FibrilState::at_channel) {
    Waiter& waiter = waiting.waiter;
    waiter.channel->withdraw(waiter);
    if (waiter.sends) discard_packed(waiter.value, waiter.channel->carries_references());
    waiting_senders_ += waiter.sends;
  } else {
    if (const Timer& timer = waiting.extra_->timer; timer.is_set()) {
      const vm::ChannelCall call = vm::ChannelCall::of(*waiting.vm);
      const std::uint64_t whole_ns = call.args[3 * std::size_t{waiting.extra_->select->timer_arm} + 1];
      const std::uint64_t left_ns = timer.deadline_ns - std::min(timer.deadline_ns, left_ns_);
      call.shorten_timeouts(static_cast<std::int64_t>(whole_ns) > 0 ? whole_ns - std::min(whole_ns, left_ns) : 0);
      processor.external_done(waiting);
    }
    processor.leave_select(waiting);
  }
  processor.open_call(waiting, FibrilState::offloaded);
  members_.push_back(&waiting);
}

void GroupTurn::describe(const Circles& circles, const Reservation& slot, TurnOrder& order) {
  GroupOrder& group = *order.group;  // NOLINT(bugprone-unchecked-optional-access)
  FibrilRecord& leader = *members_.front();
  std::size_t bytes = 0;
  for (FibrilRecord* const member : members_) {
    departure_.fibrils.push_back({member->vm, member->instance, member->in, member->out});
    // The channels of the main program have the same numbers as without agents.
    group.fibrils.push_back({.id = member->id,
                             .spawned = member->spawned,
                             .calls = worker_calls_of(*member),
                             .has_writes = has_writes(*member),
                             .may_create = !member->is_root});
    bytes += vm::used_bytes(*member->vm);
    if (order.memory_bytes_max && member != &leader) order.memory_bytes_max += member->charged_bytes;
    offload_of(*member).calls_in_group = false;
  }
  const SessionState& session = *leader.part->session;
  const std::uint64_t most = session.fibril_limit.most(), alive = session.fibrils.load(std::memory_order_relaxed);
  group.fibrils_left = std::min(most - std::min(most, alive), left_of(leader.sandbox, Resource::fibrils));
  group.channels_left = left_of(leader.sandbox, Resource::channels);
  group.messages_left = left_of(leader.sandbox, Resource::messages);
  if (group.messages_left != UINT64_MAX) group.messages_left += waiting_senders_;  // They have been charged.
  if (may_spawn_there(leader))
    departure_.fibrils_max = std::min(members_.size() + group.fibrils_left, group_fibrils_max);
  departure_.first_channel_id = turn_channel_ids + random_below(turn_channel_ids - made_channels_max);
  const std::shared_ptr<Circle>& circle = offload_of(leader).circle;
  balance_ = {trip_ns_of(slot.round_trip_ns, bytes / members_.size()), slot.cores, circle ? circle->lost_ns : 0};
  if (has_company() && !circles.are_forced()) balance_.note_departure(runnable_count_);
  group.balance = balance_;
}

void GroupTurn::freeze() {
  for (FibrilRecord* const companion : members().subspan(1)) {
    companion->state = FibrilState::running;
    companion->is_detached = true;
  }
}

void GroupTurn::thaw() {
  for (FibrilRecord* const companion : members().subspan(1)) {
    companion->state = FibrilState::offloaded;
    companion->is_detached = false;
    companion->kill_pending = false;
    if (const std::unique_ptr<Trouble> why = std::move(companion->extra_->ended))
      vm::kill(*companion->vm, why->kind, why->message);
  }
}

bool GroupTurn::are_companions_wanted() const {
  return std::ranges::none_of(members().subspan(1), [](FibrilRecord* companion) {
    return is_to_stop(*companion) || offload_of(*companion).migration;
  });
}

// -------------------------------------------------------------------------------------- coming back

void GroupTurn::let_go(Groups& groups, FibrilRecord& member) {
  OffloadRecord& record = offload_of(member);
  record.group.reset();
  record.slot.reset();
  record.result.reset();
  if (const std::shared_ptr<PendingCall> call = member.extra_->call) groups.processor.close_call(*call);
  for (const auto& then : std::exchange(record.on_return, {})) then();
}

// This keeps its place in the line before those who have come meanwhile.
bool GroupTurn::wait_again(Processor& processor, FibrilRecord& fibril) {
  const vm::ChannelCall call = vm::ChannelCall::of(*fibril.vm);
  const bool sends = call.kind == vm::ChannelCall::Kind::send;
  Channel* const channel =
      sends || call.kind == vm::ChannelCall::Kind::receive ? channel_behind(call.ends()[0]) : nullptr;
  if (!channel || channel->home() != &processor || is_to_stop(fibril) || offload_of(fibril).migration) return false;
  Waiter& waiter = fibril.waiter;
  waiter.channel = channel;
  waiter.select = nullptr;
  waiter.sends = sends;
  waiter.outcome = WaitOutcome::pending;
  if (sends) waiter.value = pack(vm::heap_of(*fibril.vm), call.args[1], channel->carries_references());
  fibril.has_handed_over = false;
  fibril.state = FibrilState::at_channel;
  fibril.since_ns = processor.now_ns();
  processor.operate(waiter);
  return true;
}

void GroupTurn::go_on(Processor& processor, FibrilRecord& fibril, ReturnedFibril::Standing standing,
                      std::uint64_t waited_ns) {
  using enum ReturnedFibril::Standing;
  const bool is_blocked = !vm::can_run(*fibril.vm);
  if (is_blocked && standing == waits && wait_again(processor, fibril)) return;
  if (is_blocked && standing == waits) vm::ChannelCall::of(*fibril.vm).shorten_timeouts(waited_ns);
  if (is_blocked) vm::retry(*fibril.vm);
  OffloadRecord& record = offload_of(fibril);
  record.has_returned_for_call = is_blocked && standing == needs_shell;
  record.calls_in_group = record.circle && standing == runnable;
  processor.make_runnable(fibril);
}

void GroupTurn::abandon(Groups& groups, FibrilRecord& own) {
  const std::shared_ptr<GroupTurn> self = offload_of(own).group;
  returned_.reset();
  FibrilRecord& leader = *members_.front();
  const bool is_leader_queued = leader.state == FibrilState::runnable;
  for (FibrilRecord* const member : members_) let_go(groups, *member);
  groups.loans.take_back(loan_);
  const std::uint64_t waited_ns = monotonic_ns() - left_ns_;
  for (std::size_t i = runnable_count_; i < members_.size(); ++i)
    if (members_[i] != &own) go_on(groups.processor, *members_[i], ReturnedFibril::Standing::waits, waited_ns);
  for (FibrilRecord* const member : members().first(runnable_count_))
    if (member != &own && !(member == &leader && is_leader_queued))
      go_on(groups.processor, *member, ReturnedFibril::Standing::runnable, 0);
  if (!vm::can_run(*own.vm)) vm::retry(*own.vm);
  if (const std::shared_ptr<Circle>& circle = offload_of(leader).circle) circle->recall_after_ns = waited_ns / 4 + 1;
  groups.circles.ends_turn(leader);
  groups.loans.settle(loan_);
}

}  // namespace m31::runtime
