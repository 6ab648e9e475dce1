// The members of a constellation through joins, removals, deaths and partitions.
#pragma once

#include <cstddef>
#include <cstdint>

namespace m31::sim {

inline constexpr std::size_t members_min = 12;

// Prints a line of figures for each step, and returns the exit status.
int simulate_members(std::size_t count, std::uint64_t seed);

}  // namespace m31::sim
