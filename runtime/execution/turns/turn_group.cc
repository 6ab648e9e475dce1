#include "runtime/execution/turns/turn_group.h"

#include <algorithm>
#include <map>

#include "kernel/base/ensure.h"
#include "kernel/data/codec.h"
#include "kernel/vm/channel_calls.h"
#include "kernel/vm/saved_state.h"
#include "runtime/base/concurrency/event_count.h"
#include "runtime/cluster/offload/turn_state.h"
#include "runtime/execution/channels/exit_message.h"
#include "runtime/execution/turns/queued_messages.h"
#include "runtime/execution/turns/turn_limits.h"

namespace m31::runtime {
namespace {

constexpr unsigned slices_between_clock_reads = 64, woken_in_a_row_max = 16;
// Below this, new fibrils wait behind the others, as they do in the shell. Above it they go first, so that a tree of
// spawns is walked depth first and stays small.
constexpr std::size_t breadth_first_fibrils_max = 256;

}  // namespace

TurnGroup::TurnGroup(const TurnOrder& order, TurnHost& outside, vm::FindCode find_code, void* code)
    : ChannelHome(0),
      order_(order),
      terms_(*order.group),  // NOLINT(bugprone-unchecked-optional-access)
      outside_(outside),
      find_code_(find_code),
      code_(code),
      earlier_home_(std::exchange(this_home, static_cast<ChannelHome*>(this))),
      balance_(terms_.balance) {}

TurnGroup::~TurnGroup() {
  for (const auto& member : members_) leave_lines(*member);
  while (!members_.empty()) destroy(*members_.back());
  for (const auto& channel : channels_) {
    std::uint64_t packed = 0;
    for (bool is_reference = false; channel->take_queued(packed, is_reference);) discard_message(packed, *channel);
  }
  this_home = earlier_home_;
}

// ---------------------------------------------------------------------------------------- restoring

bool TurnGroup::restore_channels(std::vector<vm::HostObject*>& handles) {
  std::map<std::pair<std::uint64_t, bool>, vm::HostObject*> ends;
  for (const LentChannel& lent : terms_.channels) {
    LocalChannel& channel = add_channel(lent.id, lent.capacity, lent.carries_references);
    if (lent.has_other_senders) channel.sender_end.retain();
    if (lent.has_other_receivers) channel.receiver_end.retain();
    channel.watch();
    ends.insert({{{lent.id, true}, &channel.sender_end}, {{lent.id, false}, &channel.receiver_end}});
  }
  lent_count_ = channels_.size();
  // The same end of another channel gets one proxy, whose count then tells when the group has let go of it.
  for (vm::HostObject*& handle : handles)
    if (handle->role() <= static_cast<std::uint8_t>(vm::HandleRole::receiver) &&
        terms_.fibrils.size() + lent_count_ > 1)
      handle = ends.try_emplace({handle->identity(), is_sender(*handle)}, handle).first->second;

  const OwnedState holder(terms_.messages.empty()
                              ? nullptr
                              : vm::restore(terms_.messages, find_code_, code_, handles, {}).value_or(nullptr));
  std::size_t next = 0;
  const std::size_t count = holder && vm::holds_list_of_references(*holder) ? vm::list_count(vm::result(*holder)) : 0;
  for (std::size_t i = 0; i < lent_count_; ++i) {
    LocalChannel& channel = *channels_[i];
    const QueuedMessages& queued = terms_.channels[i].queued;
    if (queued.references > count - next ||
        !(channel.carries_references() ? queued.scalars.empty() : !queued.references))
      return false;
    std::string_view scalars = queued.scalars;
    for (std::uint64_t value = 0; codec::read(scalars, value);) channel.store(value);
    for (std::uint32_t k = 0; k < queued.references; ++k)
      channel.store(pack_message(vm::heap_of(*holder), vm::list_at(vm::result(*holder), next++), channel));
    channel.lent_messages = channel.queued();
    if (!channel.carries_references()) message_bytes_ += sizeof(vm::Slot) * channel.queued();
  }
  return true;
}

TurnGroup::Member& TurnGroup::add_member() {
  Member& member = *members_.emplace_back(std::make_unique<Member>());
  member.place = members_.size() - 1;
  member.waiter.member = &member;
  return member;
}

TurnEnd TurnGroup::restore() {
  std::vector<vm::HostObject*> handles = outside_.handles();
  if (terms_.fibrils.empty() || terms_.closed_sender >= handles.size() || !restore_channels(handles))
    return TurnEnd::unreadable;
  is_used_ = terms_.fibrils.size() > 1 || lent_count_ > 0;
  for (const CarriedFibril& carried : terms_.fibrils) {
    Member& member = add_member();
    member.vm =
        vm::restore(member.place == 0 ? order_.state : carried.state, find_code_, code_, handles, {}).value_or(nullptr);
    if (!member.vm || (carried.has_parent && carried.parent_sender + std::size_t{1} >= handles.size()))
      return TurnEnd::unreadable;
    vm::set_host_data(*member.vm, &member);
    member.founder = static_cast<std::uint32_t>(member.place);
    member.id = carried.id;
    member.spawned = carried.spawned;
    member.writes.calls = carried.calls;
    member.has_earlier_writes = carried.has_writes;
    member.may_create = carried.may_create;
    if (carried.has_parent) {
      (member.to_parent = handles[carried.parent_sender])->retain();
      (member.from_parent = handles[carried.parent_sender + 1])->retain();
    }
    // One that waits makes its call again before any other runs, and so finds its place in the line.
    const bool waits = member.place > 0 && !vm::can_run(*member.vm);
    if (waits) vm::retry(*member.vm);
    if (!vm::can_run(*member.vm)) return TurnEnd::unreadable;
    if (!apply_limits_of(order_, *member.vm)) return TurnEnd::too_large;
    member.standing = Standing::runnable;
    if (is_used_) (waits ? woken_ : busy_).push_back(&member);
  }
  // A fibril that spawns for ever would otherwise keep the last ones waiting for ever.
  if (members_.size() > breadth_first_fibrils_max && !busy_.empty()) std::ranges::rotate(busy_, std::prev(busy_.end()));
  noted_ns_ = monotonic_ns();
  for (std::size_t waiting = woken_.size(); waiting > 0; --waiting) {
    Member& member = *woken_.front();
    woken_.pop_front();
    run_slice(member, 1);
  }
  return TurnEnd::ran;
}

// --------------------------------------------------------------------------------------- scheduling

void TurnGroup::take_over(vm::RunStatus status_of_first) {
  noted_ns_ = monotonic_ns();
  after_slice(*members_.front(), status_of_first);
}

TurnGroup::Member* TurnGroup::next_runnable() {
  const bool takes_busy = !busy_.empty() && (woken_.empty() || ++slices_ % woken_in_a_row_max == 0);
  std::deque<Member*>& line = takes_busy ? busy_ : woken_;
  if (line.empty()) return nullptr;
  Member* const member = line.front();
  line.pop_front();
  return member;
}

bool TurnGroup::run_some() {
  const bool has_time = order_.checkpoint_ns > 0;
  Member* computing = nullptr;
  for (unsigned i = 0; i < (has_time ? slices_between_clock_reads : 1) && !computing && !has_lacked_memory_; ++i) {
    Member* const member = next_runnable();
    if (!member) break;
    if (run_slice(*member, turn_slice_fuel) == vm::RunStatus::yielded) computing = member;
  }
  const std::uint64_t now_ns = monotonic_ns();
  if (computing) computing->busy_ns += now_ns - noted_ns_;
  note_time(now_ns);
  if (woken_.empty() && busy_.empty() && members_.size() < group_fibrils_max) admit_spawners();
  return !woken_.empty() || !busy_.empty();
}

vm::RunStatus TurnGroup::run_slice(Member& member, std::int64_t fuel) {
  member.standing = Standing::needs_shell;  // Its call sets another one, unless it blocks in a native function.
  const vm::RunStatus status = vm::run(*member.vm, *this, fuel);
  after_slice(member, status);
  return status;
}

void TurnGroup::after_slice(Member& member, vm::RunStatus status) {
  if (!born_.empty()) {
    busy_.insert(members_.size() > breadth_first_fibrils_max ? busy_.begin() : busy_.end(), born_.begin(), born_.end());
    born_.clear();
  }
  if (status != vm::RunStatus::blocked || member.standing != Standing::waits)
    has_lacked_memory_ |= vm::is_killed(*member.vm) || vm::is_over_memory(*member.vm);
  if (status == vm::RunStatus::done) {
    finish(member);
  } else if (status == vm::RunStatus::yielded ||
             (status == vm::RunStatus::blocked && member.standing == Standing::runnable)) {
    vm::retry(*member.vm);
    member.standing = Standing::runnable;
    member.awaits_room ? awaiting_room_.push_back(&member) : busy_.push_back(&member);
  } else {
    stop(member);
  }
  if (!closing_.empty()) wind_up_channels();
}

void TurnGroup::stop(Member& member) {
  member.stop_number = ++stops_;
  needs_shell_ |= member.standing != Standing::waits;
}

// The coordinator ends a fibril that has failed, that has writes, or whose parent's channel it has kept.
void TurnGroup::finish(Member& member) {
  const bool ends_here = member.to_parent && !outside_.is_proxy(member.to_parent) && !member.has_writes();
  if (ends_here && !member.function)
    if (const code::FnCode* code = find_code_(code_, terms_.fibrils[member.founder].function, 0))
      member.function = code->instance;
  member.standing = Standing::needs_shell;
  if (!ends_here || !member.function) return stop(member);
  Channel& out = static_cast<SenderEnd*>(member.to_parent)->channel();
  if (const auto message = out.has_receivers() ? exit_message_of(*member.vm, *member.function) : std::nullopt) {
    if (Waiter* const receiver = out.next_receiver()) {
      out.count_taken();
      hand_over(*receiver, vm::heap_of(*member.vm), *message);
    } else {
      out.store(pack_message(vm::heap_of(*member.vm), *message, out));
    }
  }
  // A fibril elsewhere may be waiting for the end of a channel that this one has held.
  const std::uint64_t released = outside_.released_proxies();
  destroy(member);
  needs_shell_ |= outside_.released_proxies() != released;
  if (members_.size() <= group_fibrils_max / 2) admit_spawners();
}

void TurnGroup::destroy(Member& member) {
  if (member.vm) vm::destroy(member.vm);
  if (member.to_parent) member.to_parent->drop();
  if (member.from_parent) member.from_parent->drop();
  if (unwritable_ == &member) unwritable_ = nullptr;
  born_bytes_ -= member.born_bytes;
  const std::size_t place = member.place;
  members_.back()->place = place;
  std::swap(members_[place], members_.back());
  members_.pop_back();
}

void TurnGroup::admit_spawners() {
  for (Member* const member : awaiting_room_) member->awaits_room = false;
  busy_.insert(busy_.begin(), awaiting_room_.begin(), awaiting_room_.end());
  awaiting_room_.clear();
}

void TurnGroup::note_time(std::uint64_t now_ns) {
  if (now_ns >= next_timeout_ns_) fire_timeouts(now_ns);
  balance_.note_run(now_ns - std::exchange(noted_ns_, now_ns), woken_.size() + busy_.size(),
                    saved_trips_ - std::exchange(noted_trips_, saved_trips_));
  if (needs_shell_ && shell_is_needed_since_ns_ == 0) shell_is_needed_since_ns_ = now_ns;
}

void TurnGroup::fire_timeouts(std::uint64_t now_ns) {
  next_timeout_ns_ = UINT64_MAX;
  for (const auto& member : members_) {
    if (member->timeout_ns > now_ns) next_timeout_ns_ = std::min(next_timeout_ns_, member->timeout_ns);
    if (member->timeout_ns == 0 || member->timeout_ns > now_ns) continue;
    outside_.read_ticks();
    leave_lines(*member);
    vm::complete_select(*member->vm, member->timeout_arm, 0);
    wake(*member);
  }
}

std::size_t TurnGroup::used_bytes() const {
  std::size_t bytes = message_bytes_;
  for (const auto& member : members_) bytes += vm::used_bytes(*member->vm);
  return bytes;
}

bool TurnGroup::is_overdue(std::uint64_t transfer_ns) const {
  return balance_.is_overdrawn(members_.size()) ||
         (needs_shell_ && noted_ns_ >= shell_is_needed_since_ns_ + balance_.trip_ns + transfer_ns);
}

// ------------------------------------------------------------------------------------------ writing

// The coordinator can verify neither the outcome of a call that a fibril has not taken yet, nor the private state of a
// native function. Such a fibril therefore runs on for a step, in which it makes no further call on channels.
void TurnGroup::reach_safepoints() {
  const auto needs_step = [](const Member* member) {
    return vm::status_of(*member->vm) == vm::RunStatus::blocked || vm::is_inside_native(*member->vm);
  };
  is_closing_ = true;
  for (std::deque<Member*> ready; !has_lacked_memory_;) {
    std::deque<Member*>& line = woken_.empty() ? busy_ : woken_;
    if (line.empty()) {
      busy_ = std::move(ready);
      break;
    }
    Member* const member = line.front();
    line.pop_front();
    if (!needs_step(member)) {
      ready.push_back(member);
      continue;
    }
    run_slice(*member, 1);
    if (!busy_.empty() && busy_.back() == member) std::ranges::rotate(busy_, std::prev(busy_.end()));
    if (!members_.empty()) has_lacked_memory_ |= outside_.is_to_end(*members_.front()->vm);
  }
  is_closing_ = false;
}

std::vector<TurnGroup::Member*> TurnGroup::members_in_order(bool stopped_before_call) {
  // If the group is full and has nothing else to do, only the coordinator can spawn.
  if (busy_.empty() && members_.size() >= group_fibrils_max)
    for (Member* const member : std::exchange(awaiting_room_, {})) {
      member->standing = Standing::needs_shell;
      stop(*member);
    }
  std::vector<Member*> all;
  all.reserve(members_.size());
  for (const auto& member : members_)
    if (member->standing != Standing::runnable) all.push_back(member.get());
  if (stopped_before_call && members_.size() == 1 && !all.empty()) all.front()->standing = Standing::needs_node;
  std::ranges::sort(all, {}, [](const Member* member) { return std::pair(member->standing, member->stop_number); });
  all.insert(all.end(), awaiting_room_.begin(), awaiting_room_.end());
  all.insert(all.end(), busy_.begin(), busy_.end());
  ENSURE(all.size() == members_.size(), all.size(), members_.size());
  return all;
}

void TurnGroup::write_channels(GroupResult& group, std::vector<vm::Slot>& references) {
  std::ranges::sort(channels_.begin() + static_cast<std::ptrdiff_t>(lent_count_), channels_.end(), {},
                    [](const auto& channel) { return channel->id(); });
  std::map<std::pair<const code::FnCode*, std::uint32_t>, std::uint32_t> calls;
  group.channels.reserve(channels_.size());
  for (const auto& channel : channels_) {
    channel->place = group.channels.size();
    ReturnedChannel& row = group.channels.emplace_back();
    if (channel->maker) {
      const auto [call, is_new] = calls.try_emplace({channel->maker, channel->site}, calls.size());
      if (is_new) group.calls.push_back({std::string(channel->maker->identity), channel->site});
      row.call = call->second;
      row.number = static_cast<std::uint32_t>(channel->id() - terms_.first_channel_id);
      row.capacity = channel->capacity();
      row.is_output = channel->is_output;
    }
    row.has_closed_sender = channel->has_closed_sender();
    row.is_excused = channel->is_excused.load(std::memory_order_relaxed);
    row.received = channel->taken();
    row.kept = std::min(channel->queued(), channel->lent_messages - std::min(channel->lent_messages, channel->taken()));
    row.queued = queued_in(*channel, row.kept, references);
  }
}

TurnEnd TurnGroup::write(TurnResult& result, bool stopped_before_call) {
  reach_safepoints();
  // The count of a channel's messages, which tells the lent ones from the new ones, must not have wrapped around.
  if (has_lacked_memory_ || saved_trips_ > UINT32_MAX) return TurnEnd::too_large;
  std::vector<vm::HostObject*> held;
  if (unwritable_ && !vm::serialise_to_migrate(*unwritable_->vm, held, state_bytes_max)) return TurnEnd::holds_stream;
  held.clear();
  GroupResult group{.sends = sends_, .saved_trips = saved_trips_, .lost_ns = balance_.lost_ns};
  std::vector<vm::Slot> references;
  write_channels(group, references);
  const auto place_of = [](vm::HostObject* end) {
    return static_cast<std::uint32_t>(static_cast<LocalChannel*>(channel_behind(end))->place);
  };
  std::size_t bytes_left = state_bytes_max;
  const std::uint64_t now_ns = monotonic_ns();
  group.ticks_ns = outside_.ticks_at(now_ns);
  for (Member* const member : members_in_order(stopped_before_call)) {
    if (member->timeout_ns)
      vm::ChannelCall::of(*member->vm).shorten_timeouts(now_ns - std::exchange(member->selects_since_ns, now_ns));
    auto state = vm::serialise_to_migrate(*member->vm, held, bytes_left);
    if (!state && state.error() == vm::Immobile::holds_stream) unwritable_ = member;
    if (!state) return end_of(state.error());
    bytes_left -= std::min(bytes_left, state->size());
    group.fibrils.push_back({member->standing, member->founder, member->is_new, member->is_new ? member->id : 0,
                             member->parent, member->is_new ? place_of(member->from_parent) : 0,
                             member->is_new ? place_of(member->to_parent) : 0, member->spawned,
                             member->writes.first_line, member->busy_ns, std::move(*state), member->writes.encode()});
  }
  if (!references.empty()) {
    auto messages = vm::serialise_values_to_migrate(references, held, bytes_left);
    if (!messages) return end_of(messages.error());
    group.messages = std::move(*messages);
  }
  if (held.size() > codec::items_max) return TurnEnd::too_large;
  result.handles.reserve(held.size());
  const auto first_end = static_cast<std::uint32_t>(order_.handles.size());
  for (vm::HostObject* const handle : held)
    result.handles.push_back(outside_.is_proxy(handle) ? outside_.index_of(handle)
                                                       : first_end + 2 * place_of(handle) + !is_sender(*handle));
  result.group = std::move(group);
  return TurnEnd::ran;
}

void TurnGroup::run_unwritable(std::uint64_t until_ns) {
  while (unwritable_ && !has_lacked_memory_ && monotonic_ns() < until_ns && std::erase(busy_, unwritable_) > 0)
    run_slice(*unwritable_, turn_slice_fuel);
}

}  // namespace m31::runtime
