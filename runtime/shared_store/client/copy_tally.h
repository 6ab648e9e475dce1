// How far the members have come in taking their copies of a new generation, judged by a survey. It is pure.
#pragma once

#include "runtime/shared_store/client/administration.h"

namespace m31::runtime::replication {

struct CopyTally {
  std::uint32_t copies = 0;
  std::uint32_t failures_tolerated = 0;  // Only voters that know of each other's votes count.
  std::uint32_t failures_wanted = 0;     // by the store, which is 1 to 3
  bool is_complete = false;              // Each member that is needed and can keep a copy has one.
  bool is_copying = false;
  std::uint64_t done_bytes = 0, total_bytes = 0;
};

// `agents` counts those that are running, including any whose replica has not been started yet. Nothing is returned
// while the generation has no leader.
std::optional<CopyTally> tally_copies(const Survey& seen, GenerationId generation, std::size_t agents);

// Returns how many of the agents could keep a replica.
std::size_t count_keepers(const Survey& seen, std::size_t agents);

}  // namespace m31::runtime::replication
