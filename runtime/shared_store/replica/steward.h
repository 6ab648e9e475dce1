// Steward: the leader's care of the configuration. It tells voters.h what it knows of each replica, and proposes the
// change that comes back. It lives for one term.
#pragma once

#include "runtime/shared_store/replica/consensus.h"
#include "runtime/shared_store/replica/peers.h"
#include "runtime/shared_store/replica/voters.h"

#include <deque>

namespace m31::runtime::replication {

class Steward {
 public:
  Steward(Host& host, const Tuning& tuning, Consensus& consensus, const Peers& peers)
      : host_(host),
        tuning_(tuning),
        consensus_(consensus),
        peers_(peers),
        began_ns_(host.now_ns()),
        first_index_(consensus.last_proposed()) {}

  void tick();
  void plan(const Report& own);
  bool evict(const MemberId& member);  // See Evict.
  bool is_evicting(const MemberId& member) const { return evicted_until_ns_.contains(member); }
  bool hand_over(const Report& own);  // It returns whether there is a successor.
  // Returns the last index that the learner of a sole voter has, or nothing if no learner answers and is current.
  std::optional<std::uint64_t> second_copy();

 private:
  std::vector<Candidate> candidates(const Report& own);
  bool must_go(const MemberId& member, const Report* report) const;
  bool is_current(const Raft::Follower& follower) const;

  Host& host_;
  const Tuning& tuning_;
  Consensus& consensus_;
  const Peers& peers_;
  const std::uint64_t began_ns_, first_index_;
  std::map<ReplicaId, std::uint64_t> seated_at_;  // the index of the entry that has added it in this term
  std::map<MemberId, std::uint64_t> evicted_until_ns_;
  std::map<ReplicaId, std::uint64_t> worked_ns_;  // when each was last known to work
  std::deque<std::uint64_t> commits_;             // at each tick of the last second
  std::uint64_t pending_index_ = 0;               // of the last change that was proposed
};

}  // namespace m31::runtime::replication
