// What the parts that direct the shards are given of their replica. It lives as long as the state is open.
#pragma once

#include <memory>

#include "runtime/shared_store/placement/placement.h"
#include "runtime/shared_store/replica/disk/state.h"
#include "runtime/shared_store/replica/host/loopback.h"

namespace m31::runtime::replication {

struct RootAccess {
  const ShardMap& map() const { return *state.shards; }
  GenerationId generation() const { return state.applied.generation.id; }

  Host& host;
  const Tuning& tuning;
  Tickets& tickets;
  Loopback& loopback;
  const MemberId& member;
  const StateSummary& state;  // The environment may be ahead of it, but is never behind.
  const std::shared_ptr<store::lmdb::Environment>& environment;
  const std::shared_ptr<const Disks>& disks;
};

}  // namespace m31::runtime::replication
