// ShardRecovery: after a forced recovery, decides with which copies each shard goes on. It takes the most advanced one
// that answers. If that has rows which the recovered root lacks, the queue is given up, and the root learns from it.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "runtime/shared_store/placement/shard_view.h"
#include "runtime/shared_store/replica/shards/root_access.h"

namespace m31::runtime::replication {

class ShardRecovery {
 public:
  explicit ShardRecovery(const RootAccess& root) : root_(root), began_ns_(root.host.now_ns()) {}

  // Returns whether every member that answers has had the time to report on its copy of the shard.
  bool has_heard_all(const ShardView& view, ShardId shard) const;
  static bool has_copy(const ShardView& view, ShardId shard, const ShardRow& row);
  // Adds an update for each shard that can go on now.
  void plan(const ShardView& view, std::vector<ShardUpdate>& updates);

 private:
  struct Measuring {
    explicit Measuring(Loopback& loopback) : line(loopback) {}
    Loopback::Line line;
    std::optional<Adoption> adoption;
  };
  std::optional<ShardUpdate> plan_shard(const ShardView& view, store::Tables& tables, ShardId shard,
                                        const ShardRow& row);
  std::optional<Adoption> measure(ShardId shard, const Holder& holder, const QueuePosition& position);

  const RootAccess root_;
  const std::uint64_t began_ns_;
  std::map<ShardId, Measuring> measuring_;
};

}  // namespace m31::runtime::replication
