// ShardLeader: all that a leader does for the spread spaces. It proposes what the plan asks for, and owns the parts
// that feed the holders and serve the clients. It lives for one term.
#pragma once

#include <cstdint>
#include <vector>

#include "runtime/shared_store/replica/shards/shard_recovery.h"
#include "runtime/shared_store/replica/shards/spread_reads.h"
#include "runtime/shared_store/replica/shards/spread_writes.h"

namespace m31::runtime::replication {

class ShardLeader {
 public:
  ShardLeader(const RootAccess& root, Proposer& proposer, SpreadReads::Complete complete)
      : root_(root),
        proposer_(proposer),
        feeder_(root),
        reads_(root, &feeder_, std::move(complete)),
        writes_(root, proposer, reads_.asker()),
        recovery_(root) {}

  SpreadReads& reads() { return reads_; }
  SpreadWrites& writes() { return writes_; }
  const std::vector<ShardConcern>& concerns() const { return concerns_; }
  const std::optional<store::Error>& failure() const { return feeder_.failure(); }

  // Returns whether no copy is left on the member. It fails if they cannot be moved.
  store::Result<bool> has_drained(const MemberId& member) const;
  void abandon(Ticket ticket, const std::string& name);

  // `root_room_bytes` is what the leader's state could still grow by.
  void set_root_room(std::uint64_t root_room_bytes) { root_room_bytes_ = root_room_bytes; }
  // REQUIRES: the leader has applied an entry of its own.
  void tick();
  void settle();

 private:
  void tend();

  const RootAccess root_;
  Proposer& proposer_;
  ShardFeeder feeder_;
  SpreadReads reads_;
  SpreadWrites writes_;
  ShardRecovery recovery_;
  std::vector<ShardConcern> concerns_;
  std::optional<std::uint64_t> tended_mark_;  // of the last updates, until they are applied
  std::uint64_t root_room_bytes_ = 0, plans_ns_ = 0, trims_ns_ = 0, planned_version_ = 0, planned_reports_ = 0;
  bool is_hurried_ = false;
};

}  // namespace m31::runtime::replication
