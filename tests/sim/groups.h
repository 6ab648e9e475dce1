// Groups in simulated time (runtime/execution/groups/README.md).
#pragma once

#include <cstdint>

namespace m31::sim {

// Runs random pipelines under the real rules for splitting and suspending groups, while turns are lost. It prints the
// worst ratio of their time to that of the better fixed choice: always a group, or never one.
void simulate_groups(std::uint64_t count, std::uint64_t first_seed);

}  // namespace m31::sim
