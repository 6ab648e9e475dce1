#include "runtime/shared_store/placement/shard_dealer.h"

#include <algorithm>

namespace m31::runtime::replication {
namespace {

// A copy only moves for a gain of this size, so that it does not move back when the capacities change a little.
constexpr double worthwhile_gain = 1.1;

}  // namespace

std::uint64_t size_of_shard(const ShardView& view, ShardId shard, const ShardRow& row) {
  std::uint64_t size_bytes = 0;
  for (const ShardCopy& copy : row.copies)
    if (const Sighting* const seen = view.sighting_of(shard, copy))
      size_bytes = std::max(size_bytes, seen->report.used_bytes - seen->report.reusable_bytes);
  return size_bytes;
}

double ShardDealer::Load::share_with(std::uint32_t space, double more) const {
  const auto found = by_space.find(space);
  return ((found == by_space.end() ? 0 : found->second) + more) / static_cast<double>(capacity_bytes + 1);
}

ShardDealer::ShardDealer(const ShardView& view) : disks_(view.disks) {
  for (const KnownDisk& disk : disks_.all) {
    Load& load = loads_[disk.holder.disk];
    load.capacity_bytes = load.room_bytes = disk.report.room_bytes();
    if (const auto seen = view.sightings.find(disk.holder.disk); seen != view.sightings.end())
      for (const auto& [shard, each] : seen->second) load.capacity_bytes += each.report.used_bytes;
  }
  view.map.each_shard([&](ShardId shard, const ShardRow& row, const SpreadSpace&) {
    for (const ShardCopy& copy : row.copies)
      add(shard, copy.holder.disk, copy.is_held ? 0 : size_of_shard(view, shard, row));
  });
}

void ShardDealer::add(ShardId shard, store::DiskId disk, std::uint64_t size_bytes) {
  Load& load = loads_[disk];
  load.room_bytes -= std::min(load.room_bytes, size_bytes);
  ++load.by_space[shard.space];
  ++load.copies;
  ++copies_;
}

void ShardDealer::remove(ShardId shard, store::DiskId disk) {
  Load& load = loads_[disk];
  --load.by_space[shard.space];
  --load.copies;
  --copies_;
}

// The copies of other spaces count less than one of this space, so they only decide between disks that are level.
const KnownDisk* ShardDealer::choose_with(ShardId shard, std::span<const ShardCopy> copies, std::uint64_t size_bytes,
                                          bool keeps_reserve) const {
  const KnownDisk* best = nullptr;
  double least = 0;
  for (const KnownDisk& disk : disks_.all) {
    const Load& load = loads_.at(disk.holder.disk);
    const std::uint64_t reserve_bytes = keeps_reserve ? size_bytes / 4 + load.capacity_bytes / Load::short_below : 0;
    if (!disk.answers || !may_hold(disk) || load.room_bytes <= size_bytes + reserve_bytes ||
        std::ranges::count(copies, disk.holder.disk, [](const ShardCopy& copy) { return copy.holder.disk; }) > 0)
      continue;
    const double others = static_cast<double>(load.copies) / static_cast<double>(copies_ + 1);
    const double share = load.share_with(shard.space, 1 + others / 2);
    if (!best || share < least) best = &disk, least = share;
  }
  return best;
}

const KnownDisk* ShardDealer::choose(ShardId shard, std::span<const ShardCopy> copies, std::uint64_t size_bytes) const {
  const KnownDisk* const roomy = choose_with(shard, copies, size_bytes, true);
  return roomy ? roomy : choose_with(shard, copies, size_bytes, false);
}

const KnownDisk* ShardDealer::choose_better(ShardId shard, std::span<const ShardCopy> copies,
                                            std::uint64_t size_bytes) const {
  const KnownDisk* const other = choose_with(shard, copies, size_bytes, true);
  if (!other) return nullptr;
  const double share = loads_.at(other->holder.disk).share_with(shard.space, 1);
  const auto is_worse = [&](const ShardCopy& copy) { return load_of(shard, copy) > worthwhile_gain * share; };
  return std::ranges::any_of(copies, is_worse) ? other : nullptr;
}

// A share is at most 64 copies for a byte, so a disk that is short of room outweighs all others.
double ShardDealer::load_of(ShardId shard, const ShardCopy& copy) const {
  const Load& load = loads_.at(copy.holder.disk);
  return load.share_with(shard.space, 0) + (load.is_short() ? 2 * shards_of_space_max : 0);
}

}  // namespace m31::runtime::replication
