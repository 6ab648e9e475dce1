// Turns the members' reports into the Disks by which blocks are placed and found. It is pure.
#pragma once

#include "runtime/shared_store/placement/placement.h"
#include "runtime/shared_store/replica/peers.h"

namespace m31::runtime::replication {

struct DiskClocks {
  std::uint64_t now_ns = 0, grace_ns = 0;
  std::uint64_t led_ns = 0;  // for how long this replica has been the leader
};

Disks known_disks(const Peers& peers, const Report& own, GenerationId own_compared, const DiskClocks& clocks,
                  const std::function<bool(const MemberId&)>& is_evicted);

}  // namespace m31::runtime::replication
