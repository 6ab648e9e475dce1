// Splits the spaces of an ordinary store into shards, which is the opposite of shard_gathering.h.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "runtime/shared_store/shards/shard_map.h"
#include "store/backup/backup.h"

namespace m31::runtime::replication {

// Gives `send` the pages of a new copy of the shard. Only the last one has no `next`.
store::Result<void> split_off_shard(store::Tables& whole, const store::KnownSpace& space, ShardId shard,
                                    const std::function<store::Result<void>(RowPage)>& send);
// Returns about what that copy takes on a disk.
std::uint64_t size_when_split_off(store::Tables& whole, const store::KnownSpace& space, ShardId shard);

// Returns the selection that makes a root of the store, in which these shards have these copies.
store::Selection root_of(store::Snapshot& whole, const std::map<ShardId, std::vector<ShardCopy>>& copies);

}  // namespace m31::runtime::replication
