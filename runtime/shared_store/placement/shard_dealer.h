// ShardDealer: deals the copies of each space's shards out over the disks, in proportion to their capacity. Drawing
// them at random, as for blocks, would balance a few shards badly. It is pure.
#pragma once

#include <cstdint>
#include <map>
#include <span>

#include "runtime/shared_store/placement/shard_view.h"

namespace m31::runtime::replication {

class ShardDealer {
 public:
  explicit ShardDealer(const ShardView& view);

  static bool may_hold(const KnownDisk& disk) { return !disk.is_lost && !disk.is_leaving; }
  // Returns the disk that should get another copy, or null if none that answers and lacks one has room for it.
  const KnownDisk* choose(ShardId shard, std::span<const ShardCopy> copies, std::uint64_t size_bytes) const;
  // Returns a disk that should take the place of one of these, or null.
  const KnownDisk* choose_better(ShardId shard, std::span<const ShardCopy> copies, std::uint64_t size_bytes) const;
  // Returns how loaded the disk that holds this copy is. A surplus copy is removed from the most loaded disk.
  double load_of(ShardId shard, const ShardCopy& copy) const;

  void add(ShardId shard, store::DiskId disk, std::uint64_t size_bytes);
  void remove(ShardId shard, store::DiskId disk);

 private:
  struct Load {
    double share_with(std::uint32_t space, double more) const;
    bool is_short() const { return room_bytes < capacity_bytes / short_below; }
    static constexpr std::uint64_t short_below = 10;

    std::uint64_t room_bytes = 0, capacity_bytes = 0, copies = 0;
    std::map<std::uint32_t, std::uint32_t> by_space;
  };
  const KnownDisk* choose_with(ShardId shard, std::span<const ShardCopy> copies, std::uint64_t size_bytes,
                               bool keeps_reserve) const;

  const Disks& disks_;
  std::map<store::DiskId, Load> loads_;
  std::uint64_t copies_ = 0;
};

// Returns the size that a new copy of the shard would have.
std::uint64_t size_of_shard(const ShardView& view, ShardId shard, const ShardRow& row);

}  // namespace m31::runtime::replication
