#include "runtime/shared_store/replica/shards/shard_leader.h"

#include <algorithm>
#include <utility>

#include "runtime/shared_store/placement/shard_plan.h"

namespace m31::runtime::replication {
namespace {

constexpr std::uint64_t between_shard_plans_ns = 500 * millisecond_ns, between_trims_ns = second_ns;

}  // namespace

store::Result<bool> ShardLeader::has_drained(const MemberId& member) const {
  store::Result<bool> is_drained = true;
  root_.map().each_shard([&](ShardId shard, const ShardRow& row, const SpreadSpace& space) {
    const auto is_there = [&](const ShardCopy& copy) { return copy.holder.member == member; };
    if (!is_drained || std::ranges::none_of(row.copies, is_there)) return;
    is_drained = false;
    const auto concern = std::ranges::find(concerns_, shard, &ShardConcern::shard);
    if (concern != concerns_.end() && concern->kind == ShardConcern::Kind::without_room)
      is_drained = std::unexpected(
          store::Error{store::ErrorCode::full,
                       "no other member that answers has room for its shards of " + space.known->space.name});
  });
  return is_drained;
}

void ShardLeader::abandon(Ticket ticket, const std::string& name) {
  const auto is_named = [&](const auto& each) { return each.second.known->space.name == name; };
  const auto space = std::ranges::find_if(root_.map().spaces, is_named);
  if (space == root_.map().spaces.end())
    return root_.tickets.fail(ticket, {store::ErrorCode::not_found, "the shared store has no spread space " + name});
  const ShardView view = feeder_.view();
  TendShards tending;
  for (ShardId shard{space->first}; const ShardRow& row : space->second.shards) {
    if (!recovery_.has_heard_all(view, shard) || (row.is_recovering() && ShardRecovery::has_copy(view, shard, row)))
      return root_.tickets.answer(ticket, Response::Status::not_taken, "the holders have not all reported yet");
    const auto is_usable = [&](const ShardCopy& copy) { return view.usable(shard, row, copy) != nullptr; };
    if (row.trimmed.stamp != 0 && std::ranges::none_of(row.copies, is_usable))
      tending.updates.push_back({shard, row.revision, 0, std::vector<ShardCopy>(), ShardUpdate::Event::abandoned});
    ++shard.number;
  }
  tending.is_counted = true;
  proposer_.enqueue(ticket, std::move(tending));
  tended_mark_ = proposer_.mark();
}

// Each plan starts from the rows as the one before it has left them.
void ShardLeader::tend() {
  const std::uint64_t now_ns = root_.host.now_ns();
  const ShardView view = feeder_.view();
  const ShardRoom room(view, root_room_bytes_);
  ShardPlan plan = plan_shards(view, root_.tuning.grace_ns, room.are_queues_long());
  recovery_.plan(view, plan.updates);
  const bool trims = room.is_pressed() || now_ns >= trims_ns_;
  std::erase_if(plan.updates, [&](ShardUpdate& update) {
    update.trims_to = trims ? std::min(update.trims_to, feeder_.trim_limit_of(update.shard)) : 0;
    return !update.copies && update.trims_to <= view.map.find(update.shard)->trimmed.stamp;
  });
  concerns_ = std::move(plan.concerns);
  is_hurried_ = room.is_pressed() || std::ranges::count(concerns_, ShardConcern::Kind::arriving, &ShardConcern::kind);
  plans_ns_ = now_ns + between_shard_plans_ns;
  planned_version_ = root_.state.catalogue_version;
  planned_reports_ = feeder_.reports_heard();
  if (plan.updates.empty()) return;
  if (trims) trims_ns_ = now_ns + between_trims_ns;
  proposer_.enqueue(0, TendShards{std::move(plan.updates)});
  tended_mark_ = proposer_.mark();
}

void ShardLeader::tick() {
  feeder_.tick();
  reads_.tick();
}

void ShardLeader::settle() {
  if (tended_mark_ && proposer_.has_applied(*tended_mark_)) {
    tended_mark_.reset();
    feeder_.stir();
  }
  // A trim goes before the writes that have waited for it, so that they can use its pages.
  const bool has_news = planned_reports_ != feeder_.reports_heard() && (is_hurried_ || writes_.waits_for_holders());
  if (!tended_mark_ &&
      (has_news || planned_version_ != root_.state.catalogue_version || root_.host.now_ns() >= plans_ns_))
    tend();
  reads_.asker().settle();
  if (writes_.is_active()) writes_.settle(ShardRoom(feeder_.view(), root_room_bytes_));
  feeder_.set_urgent(writes_.is_active() && writes_.waits_for_holders());
  feeder_.settle();
}

}  // namespace m31::runtime::replication
