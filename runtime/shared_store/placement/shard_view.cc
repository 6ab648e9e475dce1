#include "runtime/shared_store/placement/shard_view.h"

#include <algorithm>

namespace m31::runtime::replication {

const Sighting* ShardView::sighting_of(ShardId shard, const ShardCopy& copy) const {
  const auto of_disk = sightings.find(copy.holder.disk);
  if (of_disk == sightings.end()) return nullptr;
  const auto found = of_disk->second.find(shard);
  if (found == of_disk->second.end() || found->second.report.name != copy.name) return nullptr;
  return found->second.report.health == CopyReport::Health::opening ? nullptr : &found->second;
}

const KnownDisk* ShardView::answering_disk(const ShardCopy& copy) const {
  const KnownDisk* const disk = disks.find(copy.holder.disk);
  return disk && disk->answers ? disk : nullptr;
}

const Sighting* ShardView::usable(ShardId shard, const ShardRow& row, const ShardCopy& copy) const {
  const Sighting* const seen = answering_disk(copy) && !row.is_recovering() ? sighting_of(shard, copy) : nullptr;
  return seen && seen->report.is_readable() && seen->report.synced.stamp >= row.trimmed.stamp ? seen : nullptr;
}

// A member that answers with another disk has lost the one that it had.
bool ShardView::is_lost(const ShardCopy& copy) const {
  if (const KnownDisk* const disk = disks.find(copy.holder.disk)) return disk->is_lost;
  return disks.is_complete || std::ranges::any_of(disks.all, [&](const KnownDisk& disk) {
           return disk.holder.member == copy.holder.member && (disk.answers || disk.is_lost);
         });
}

}  // namespace m31::runtime::replication
