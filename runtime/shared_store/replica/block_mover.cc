#include "runtime/shared_store/replica/block_mover.h"

namespace m31::runtime::replication {
namespace {

// A plan reads all rows, and should not take more than a small part of one core.
constexpr std::uint64_t rest_between_plans_ns = 100 * millisecond_ns, rest_per_row_ns = 10'000;
constexpr std::uint64_t plan_unfinished_after_ns = 2 * second_ns;
constexpr std::uint64_t steps_of_room = 64;

std::string states_of(const Disks& disks) {
  std::string states = codec::encode(disks.is_complete);
  for (const KnownDisk& disk : disks.all)
    std::apply(
        [&](const auto&... each) { (codec::write(each, states), ...); },
        std::tie(disk.holder.disk, disk.report.labels, disk.answers, disk.is_lost, disk.is_leaving, disk.is_compared));
  return states;
}

// Room changes all the time, so only large steps of it call for a new plan.
std::string rooms_of(const Disks& disks) {
  std::string rooms;
  for (const KnownDisk& disk : disks.all)
    codec::write(disk.report.used_bytes / (disk.report.capacity_bytes / steps_of_room + 1), rooms);
  return rooms;
}

}  // namespace

void BlockMover::tick(std::uint64_t files_index, const Disks& disks) {
  if (files_index == 0 || line_.is_busy() || host_.now_ns() < rests_until_ns_) return;
  const std::string states = states_of(disks);
  std::string summary = codec::encode(files_index) + states + rooms_of(disks);
  if (summary == planned_for_ && host_.now_ns() < due_ns_) return;
  planned_for_ = std::move(summary);
  line_.read(queries::PlanBlocks{host_.random()}, [this, files_index, states](store::Result<BlockPlan> plan) {
    due_ns_ = host_.now_ns() + plan_unfinished_after_ns;
    if (!plan) return;
    planned_index_ = files_index;
    tallied_for_ = states;
    take(std::move(*plan));
  });
}

void BlockMover::take(BlockPlan plan) {
  const std::uint64_t now_ns = host_.now_ns(), before = plan_.tally.to_copy_bytes, left = plan.tally.to_copy_bytes;
  if (before == 0) copying_since_ns_ = now_ns;
  copied_bytes_ = before == 0 ? 0 : copied_bytes_ + before - std::min(before, left);
  if (copied_bytes_ > 0)
    plan.tally.left_ns =
        static_cast<std::uint64_t>(std::min(static_cast<double>(now_ns - copying_since_ns_) *
                                                static_cast<double>(left) / static_cast<double>(copied_bytes_),
                                            1e18));
  if ((before == 0) != (left == 0))
    host_.log(left > 0 ? "blocks are being copied: " + std::to_string(left) + " bytes"
                       : "no more blocks are being copied");
  rests_until_ns_ = now_ns + rest_between_plans_ns + plan.rows * rest_per_row_ns;
  if (plan.changes.empty() && left == 0 && plan.tally.without_room == 0) due_ns_ = UINT64_MAX;
  if (!plan.changes.empty()) line_.write(std::exchange(plan.changes, {}), [](bool) {});
  plan_ = std::move(plan);
}

BlockTally BlockMover::tally(const Disks& disks) const {
  BlockTally tally = plan_.tally;
  // A new leader cannot tell at once whether an unknown disk is lost, or whether its member has yet to report.
  tally.is_known = states_of(disks) == tallied_for_ && (disks.has_listened || tally.waiting + tally.unreadable == 0);
  return tally;
}

// A refusal waits for a plan that knows what the user has done before asking, such as changing a rule.
store::Result<bool> BlockMover::has_drained(const KnownDisk& disk, std::uint64_t files_index) {
  const store::DiskId id = disk.holder.disk;
  const bool is_stuck = std::ranges::count(plan_.stuck, id) > 0;
  if (is_stuck && planned_index_ < asked_at_index_.try_emplace(id, files_index).first->second) return false;
  asked_at_index_.erase(id);
  if (!is_stuck) return std::ranges::count(plan_.drained, id) > 0;
  return std::unexpected(store::Error{store::ErrorCode::full,
                                      "some of its blocks have no other place, because the other "
                                      "members lack the room, or the label that a rule asks for"});
}

}  // namespace m31::runtime::replication
