// Decides which replicas vote, and which only learn, one change at a time. It is a pure function without memory, so any
// leader can go on where another has stopped.
#pragma once

#include <span>

#include "runtime/shared_store/replica/raft/raft.h"

namespace m31::runtime::replication {

inline constexpr std::uint32_t failures_tolerable_max = 3;

struct Candidate {
  Seat seat;
  bool is_seated = false;
  bool must_go = false;  // Its member is leaving, has left, or has another replica by now.
  bool answers = false, is_long_silent = false;
  bool is_current = false;  // It has nearly all of the log.
  bool has_port = false;
};

struct NextStep {
  std::optional<SeatChange> change;
  ReplicaId successor = 0;  // to whom the leader must hand over first
};

std::size_t voters_wanted(std::uint32_t failures);
NextStep plan_voters(std::span<const Candidate> candidates, ReplicaId leader, std::uint32_t failures_wanted);
// Returns the voter to which the leader should hand over, or 0 if no other voter answers.
ReplicaId best_successor(std::span<const Candidate> candidates, ReplicaId leader);

}  // namespace m31::runtime::replication
