// The leader's plan for the shards: which copies to add and to drop, and how far to trim the queues. It is pure.
//
// It keeps this invariant: each acknowledged write is in its shard's queue, or synced in as many copies as the space
// wants. With fewer members than that, it is synced in a copy on each of them.
#pragma once

#include <vector>

#include "runtime/shared_store/placement/shard_view.h"
#include "runtime/shared_store/shards/shard_updates.h"

namespace m31::runtime::replication {

struct ShardPlan {
  std::vector<ShardUpdate> updates;
  std::vector<ShardConcern> concerns;
};

// A copy that is silent or makes no progress is replaced after `grace_ns`, or at once if the queues are too long.
ShardPlan plan_shards(const ShardView& view, std::uint64_t grace_ns, bool are_queues_long);

}  // namespace m31::runtime::replication
