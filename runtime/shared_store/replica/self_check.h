// How far a replica can trust its own state and log, judged by what the others report. These functions are pure.
#pragma once

#include "runtime/shared_store/replica/consensus.h"
#include "runtime/shared_store/replica/peers.h"

namespace m31::runtime::replication {

// Returns the report of a replica whose generation replaces this one, or null.
const Report* find_successor(const Peers& peers, GenerationId generation);

// The greatest log position and term among some other voters.
struct OtherVoters {
  LogPosition last;
  std::uint64_t term = 0;
};
// Returns them once so many answer that each quorum with this replica has one of them. Whatever was committed with its
// help is then at or before that position. It also returns them if all answer but some have lost their logs, because
// waiting would bring nothing back.
std::optional<OtherVoters> hear_other_voters(const Peers& peers, const Consensus& consensus);

// Returns whether a majority of the voters agree on a digest that this replica did not have at the same index.
bool differs_from_majority(const Peers& peers, const Consensus& consensus);

}  // namespace m31::runtime::replication
