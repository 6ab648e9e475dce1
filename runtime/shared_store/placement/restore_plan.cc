#include "runtime/shared_store/placement/restore_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

namespace m31::runtime::replication {
namespace {

class RestorePlanner {
 public:
  RestorePlanner(std::span<const RestoredBlock> blocks, const Disks& disks) : disks_(disks) {
    for (const KnownDisk& disk : disks.all) room_[&disk] = disk.report.capacity_bytes;
    for (const RestoredBlock& block : blocks)
      for (const KnownDisk* const disk : block.having) room_[disk] -= std::min(room_[disk], block.size_bytes);
  }

  static std::size_t copies_of(const RestoredBlock& block) {
    return block.targets.size() +
           std::ranges::count_if(block.having, [&](const KnownDisk* disk) { return block.rule->allows(*disk); });
  }
  std::size_t copies_possible(const RestoredBlock& block) const {
    return std::min<std::size_t>(block.rule->copies, std::ranges::count_if(disks_.all, [&](const KnownDisk& disk) {
                                   return block.rule->allows(disk);
                                 }));
  }

  // The emptiest disk takes a run of blocks, so that a flow can read small files together. Runs get shorter as the
  // room runs out, because the last blocks need room on several disks.
  void add_copy(RestoredBlock& block) {
    constexpr std::uint64_t runs_in_room = 8;
    const auto room_for_it = [&](const KnownDisk& disk) -> std::uint64_t {
      const bool has_it = std::ranges::count(block.having, &disk) + std::ranges::count(block.targets, &disk) > 0;
      return has_it || !block.rule->allows(disk) ? 0 : room_[&disk];
    };
    if (!run_ || run_bytes_ < block.size_bytes || room_for_it(*run_) < block.size_bytes) {
      run_ = &*std::ranges::max_element(disks_.all, {}, room_for_it);
      run_bytes_ = std::min<std::uint64_t>(store::block_bytes_max, room_[run_] / runs_in_room);
    }
    if (room_for_it(*run_) < block.size_bytes) return;
    block.targets.push_back(run_);
    room_[run_] -= block.size_bytes;
    run_bytes_ -= std::min(run_bytes_, block.size_bytes);
  }

 private:
  const Disks& disks_;
  std::map<const KnownDisk*, std::uint64_t> room_;
  const KnownDisk* run_ = nullptr;
  std::uint64_t run_bytes_ = 0;
};

store::Error no_place_for(const RestoredBlock& block, bool has_members) {
  if (has_members || block.rule->on.empty())
    return {store::ErrorCode::full,
            fmt::format(
                "the members that answer have no room for {}\ntry: add a member, or start agents with a larger --disk",
                block.file->path())};
  return {store::ErrorCode::not_writable, fmt::format("the rule of {0} has `on: \"{1}\"`, but no member that answers "
                                                      "has that label or name\ntry: start one with `m31d --label {1}`",
                                                      block.file->path(), block.rule->on)};
}

}  // namespace

// Every block gets one copy before any gets two, and those that fit only on some disks choose first.
store::Result<std::size_t> plan_restore(std::span<RestoredBlock> blocks, const Disks& disks) {
  RestorePlanner planner(blocks, disks);
  std::vector<RestoredBlock*> order;
  for (RestoredBlock& block : blocks) {
    block.targets.clear();
    if (block.is_in_backup) order.push_back(&block);
  }
  std::ranges::stable_sort(order, {}, [](const RestoredBlock* block) {
    return std::pair(block->rule->on.empty(), block->size_bytes < store::block_bytes_max / 4);
  });
  for (std::size_t round = 1; round <= store::block_failures_max + 1; ++round)
    for (RestoredBlock* const block : order)
      if (round <= block->rule->copies &&
          RestorePlanner::copies_of(*block) < std::min(round, planner.copies_possible(*block)))
        planner.add_copy(*block);
  std::size_t short_of_room = 0;
  for (const RestoredBlock* const block : order) {
    const std::size_t possible = planner.copies_possible(*block);
    if (block->having.empty() && block->targets.empty()) return std::unexpected(no_place_for(*block, possible > 0));
    short_of_room += RestorePlanner::copies_of(*block) < possible ? 1 : 0;
  }
  return short_of_room;
}

}  // namespace m31::runtime::replication
