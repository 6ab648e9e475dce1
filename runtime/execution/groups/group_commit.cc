// The part of GroupTurn that applies a result. Nothing else happens on the processor meanwhile, so other fibrils and
// the checkpoints of a durable session see all of it or nothing.
#include <algorithm>
#include <array>

#include "runtime/execution/fibrils/host_lineage.h"
#include "runtime/execution/fibrils/new_fibril.h"
#include "runtime/execution/fibrils/spawn_options.h"
#include "runtime/execution/groups/group_turn.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/sandbox_accounting.h"
#include "runtime/execution/scheduler/session_state.h"
#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {
namespace {

void charge_memory_and_time(Sandbox& sandbox, std::span<FibrilRecord* const> fibrils, std::uint64_t busy_ns,
                            Scheduler& scheduler) {
  sandbox.charge(Resource::time, static_cast<std::int64_t>(busy_ns));
  // One that has grown must not be ended for the memory that another has given up.
  for (FibrilRecord* const fibril : fibrils)
    sandbox.refund(Resource::memory, static_cast<std::int64_t>(std::exchange(fibril->charged_bytes, 0)));
  for (FibrilRecord* const fibril : fibrils) {
    const bool has_failed = vm::status_of(*fibril->vm) == vm::RunStatus::trapped;
    SandboxAccounting(*fibril).charge_turn(0, has_failed ? vm::RunStatus::trapped : vm::RunStatus::blocked, scheduler);
  }
}

}  // namespace

std::string_view GroupTurn::open(Groups& groups, const TurnResult& result) {
  if (!result.group) return "no states for its group";
  const bool has_sandbox = members_.front()->sandbox != nullptr;
  if (has_sandbox && !std::ranges::all_of(result.group->fibrils, &std::string::empty, &ReturnedFibril::writes))
    return "invalid writes to the store";
  returned_ = std::make_unique<ReturnedGroup>(departure_, *result.group, *members_.front()->part->session->code);
  return returned_->make_channels([&](std::uint64_t id, std::uint32_t capacity, bool carries_references) {
    return groups.processor.restore_channel(id, capacity, carries_references);
  });
}

std::string GroupTurn::read(const std::vector<vm::HostObject*>& handles, const TurnResult& result,
                            std::string_view node) {
  return returned_->read(handles, result.handles, node);
}

bool GroupTurn::admit(const GroupResult& result) {
  SessionState& session = *members_.front()->part->session;
  Sandbox* const sandbox = members_.front()->sandbox;
  const std::int64_t born = std::ranges::count(result.fibrils, true, &ReturnedFibril::is_new);
  const std::int64_t growth = std::max<std::int64_t>(std::ssize(result.fibrils) - std::ssize(members_), 0);
  if (growth > 0 && !session.fibril_limit.has_room_beyond(session.fibrils.load() + growth - 1)) return false;
  if (sandbox) {
    if (sandbox->has_hooks()) return false;
    std::int64_t channels = 0;
    for (std::size_t i = departure_.channels.size(); i < result.channels.size(); ++i)
      channels += !returned_->is_made_by_spawn(i);
    const auto sends = static_cast<std::int64_t>(
        std::min<std::uint64_t>(result.sends - std::min(result.sends, waiting_senders_), UINT32_MAX));
    const std::array<std::pair<Resource, std::int64_t>, 3> charges{
        {{Resource::fibrils, growth}, {Resource::channels, channels}, {Resource::messages, sends}}};
    for (std::size_t i = 0; i < charges.size(); ++i) {
      if (charges[i].second == 0 || !sandbox->try_charge(charges[i].first, charges[i].second)) continue;
      for (const auto& [resource, amount] : std::span(charges).first(i)) sandbox->refund(resource, amount);
      return false;
    }
    sandbox->charge(Resource::fibrils, born - growth);  // Those that have ended give this back in a moment.
  }
  session.fibrils.fetch_add(born, std::memory_order_relaxed);
  return true;
}

FibrilRecord& GroupTurn::adopt(Processor& processor, const ReturnedFibril& row, ReturnedGroup::Fibril& returned) {
  FibrilRecord& founder = *members_[row.founder];
  const code::FnCode& code = *returned.spawn->callee;
  FibrilRecord& child =
      *processor.make_record(vm::make_fibril(&code, {}), *founder.part->session, founder.cell, row.id);
  child.instance = code.instance;
  child.parent = row.parent;
  child.is_unwatched = returned.spawn->result_unused;
  child.is_hidden = founder.is_hidden;
  decide_whether_awaited(child, founder);
  hand_down_scope(founder, child);
  SpawnOptions options;
  options.inherit_from(founder, founder.sandbox);
  options.give_to(child);
  share_ancestry(founder, child);
  if (founder.sandbox) SandboxAccounting(child).enter(*founder.sandbox);
  (child.in = returned.in)->receiver_end.retain();
  (child.out = returned.out)->sender_end.retain();
  if (Journal* const journal = processor.journal()) journal->descends(child, founder);
  if (processor.traces()) processor.trace(child, "was spawned in a turn of", &founder);
  return child;
}

std::vector<FibrilRecord*> GroupTurn::replace_states(Processor& processor, const GroupResult& result,
                                                     std::string_view node) {
  std::vector<FibrilRecord*> fibrils;
  fibrils.reserve(result.fibrils.size());
  for (std::size_t i = 0; i < result.fibrils.size(); ++i) {
    const ReturnedFibril& row = result.fibrils[i];
    ReturnedGroup::Fibril& returned = returned_->fibrils()[i];
    FibrilRecord& fibril = *fibrils.emplace_back(row.is_new ? &adopt(processor, row, returned) : members_[row.founder]);
    vm::replace(fibril.vm, returned.state.release());
    fibril.spawned = std::max(fibril.spawned, row.spawned);
    fibril.busy_ns += std::min(row.busy_ns, monotonic_ns() - left_ns_);
    ++fibril.slices;
    OffloadRecord& record = offload_of(fibril);
    record.busy_at_wait_ns = fibril.busy_ns;
    record.stays_for_ns = record.crashes = 0;
    record.last_end = TurnEnd::ran;
    if (returned.writes) add_writes_of_turn(fibril, std::move(returned.writes), row.writes, node, row.first_write_line);
    if (Journal* const journal = processor.journal()) journal->changed(fibril);
  }
  return fibrils;
}

void GroupTurn::seat(Circles& circles, std::span<FibrilRecord* const> fibrils, const TurnResult& result,
                     std::uint64_t away_ns) {
  const GroupResult& group = *result.group;  // NOLINT(bugprone-unchecked-optional-access)
  std::shared_ptr<Circle> circle = offload_of(*members_.front()).circle;
  balance_.lost_ns = group.lost_ns;
  if (balance_.is_overdrawn(fibrils.size())) {
    if (has_company()) circles.suspend(members_, away_ns);
    return circles.dissolve(*members_.front());
  }
  if (!circle) circle = std::make_shared<Circle>();
  circle->lost_ns = group.lost_ns;
  const bool is_chatty =
      circles.are_forced() || result.busy_ns / std::max<std::uint64_t>(group.saved_trips, 1) < balance_.trip_ns;
  for (std::size_t i = 0; i < fibrils.size(); ++i) {
    const bool needs_node = group.fibrils[i].standing == ReturnedFibril::Standing::needs_node;
    const bool stays = !needs_node && (is_chatty || fibrils.size() > 1);
    offload_of(*fibrils[i]).is_chatty = stays && is_chatty;
    stays ? circles.seat(*fibrils[i], circle) : circles.unseat(*fibrils[i]);
  }
}

void GroupTurn::commit(Groups& groups, const TurnResult& result, std::uint64_t away_ns, std::string_view node) {
  const GroupResult& group = *result.group;  // NOLINT(bugprone-unchecked-optional-access)
  Processor& processor = groups.processor;
  FibrilRecord& leader = *members_.front();
  SessionState& session = *leader.part->session;
  const std::shared_ptr<GroupTurn> self = offload_of(leader).group;
  const std::shared_ptr<Sandbox> sandbox = leader.sandbox ? hold(*leader.sandbox) : nullptr;
  for (FibrilRecord* const member : members_) let_go(groups, *member);
  groups.loans.take_back(loan_);
  std::vector<Channel*> excused;
  for (std::size_t i = 0; i < group.channels.size(); ++i) {
    Channel& channel = *returned_->channels()[i];
    if (sandbox && i >= departure_.channels.size()) channel.charge_to(*sandbox, !returned_->is_made_by_spawn(i));
    if (Journal* const journal = processor.journal()) journal->changed(channel);
    if (group.channels[i].has_closed_sender) session.reclaim.hurry();
    if (group.channels[i].is_excused) excused.push_back(&channel);
  }
  if (!excused.empty()) session.errors->excuse(excused);
  returned_->update_channels();
  const std::vector<FibrilRecord*> fibrils = replace_states(processor, group, node);
  // Members that have come meanwhile go on behind these.
  const std::shared_ptr<Circle> earlier_circle = offload_of(leader).circle;
  const auto latecomers = earlier_circle ? std::exchange(earlier_circle->gathered, {}) : decltype(Circle::gathered)();
  groups.circles.ends_turn(leader);
  seat(groups.circles, fibrils, result, away_ns);

  // The session must not seem to have ended while this goes on.
  session.messages_in_flight.fetch_add(1, std::memory_order_relaxed);
  for (std::size_t i = 0; i < members_.size(); ++i) {
    if (returned_->has_returned(i)) continue;
    if (processor.traces()) processor.trace(*members_[i], "ended");
    processor.destroy(*members_[i]);
  }
  returned_.reset();
  if (sandbox) charge_memory_and_time(*sandbox, fibrils, result.busy_ns, processor.scheduler());

  const std::uint64_t ticks_ns = monotonic_ns() + session.ticks_offset_ns;
  const std::uint64_t waited_ns = std::max<std::int64_t>(static_cast<std::int64_t>(ticks_ns - group.ticks_ns), 0);
  std::vector<std::shared_ptr<PendingCall>> endings;
  for (std::size_t i = 0; i < fibrils.size(); ++i) {
    FibrilRecord& fibril = *fibrils[i];
    fibril.failed = vm::status_of(*fibril.vm) == vm::RunStatus::trapped;
    if (has_run_to_end(fibril))
      endings.push_back(processor.open_call(fibril, FibrilState::ending));
    else
      go_on(processor, fibril, group.fibrils[i].standing, waited_ns);
  }
  for (const auto& call : latecomers)
    if (FibrilRecord* const member = processor.close_call(*call)) processor.make_runnable(*member);
  groups.loans.settle(loan_);
  session.messages_in_flight.fetch_sub(1, std::memory_order_release);
  // Ending a large fibril lets other threads take over the processor, so all else is in order by now.
  for (const auto& call : endings) processor.on_verdict(*call, Reply());
}

}  // namespace m31::runtime
