// Runs the real FlowPlan and SplitSchedule for one flow over shared files, with simulated mappers.
#pragma once

#include <cstddef>
#include <cstdint>

namespace m31::sim {

// Prints how much of the nodes' speed the flow gets, and what a split costs its coordinator. Throws a Violation if a
// mapper is given two splits at once, or the flow does not end.
void simulate_flow(std::size_t nodes, std::uint64_t seed);

}  // namespace m31::sim
