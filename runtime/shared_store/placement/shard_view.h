// The shards as the leader sees them: the root's rows, the members' disks, and what the holders have last reported.
#pragma once

#include <cstdint>
#include <map>

#include "runtime/shared_store/placement/placement.h"
#include "runtime/shared_store/shards/shard_map.h"

namespace m31::runtime::replication {

struct Sighting {
  CopyReport report;
  std::uint64_t stalled_ns = 0;  // For so long it has had rows, and has synced none of them.
};
using Sightings = std::map<store::DiskId, std::map<ShardId, Sighting>>;

inline constexpr std::uint64_t stalled_after_ns = 5 * second_ns;

struct ShardView {
  // Returns null unless the holder has reported on this very copy.
  const Sighting* sighting_of(ShardId shard, const ShardCopy& copy) const;
  const KnownDisk* answering_disk(const ShardCopy& copy) const;
  // Returns null unless the holder answers, and its copy can be read and brought up to date.
  const Sighting* usable(ShardId shard, const ShardRow& row, const ShardCopy& copy) const;
  bool is_lost(const ShardCopy& copy) const;

  const ShardMap& map;
  const Disks& disks;
  const Sightings& sightings;
};

}  // namespace m31::runtime::replication
