// When a replica must give up its state, judged by what the others report. These functions are pure.
#pragma once

#include "runtime/replica/consensus.h"
#include "runtime/replica/peers.h"

namespace m31::runtime::replication {

// Returns the report of a replica whose generation replaces this one, or null.
const Report* find_successor(const Peers& peers, GenerationId generation);
// Returns whether a majority of the voters agree on a digest that this replica did not have at the same index.
bool differs_from_majority(const Peers& peers, const Consensus& consensus);

}  // namespace m31::runtime::replication
