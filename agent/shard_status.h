// What `m31d store status` and `m31d store recover` say about the spread spaces.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "runtime/shared_store/client/administration.h"

namespace m31::agent {

// Returns the size of the member's shards in this generation.
std::uint64_t bytes_of_shards(const runtime::replication::ShardsReport& report,
                              runtime::replication::GenerationId generation);

// Returns a line if shards are being copied, and otherwise nothing.
std::string progress_of_shards(const runtime::replication::ShardsReport& of_leader);
std::vector<std::string> problems_of_shards(const runtime::replication::ShardsReport& of_leader);

// Returns what the spread spaces may lose if the store goes on from the state of `best`.
std::vector<std::string> losses_of_recovery(const runtime::replication::Survey& seen,
                                            const runtime::replication::Survey::Answer& best);

}  // namespace m31::agent
