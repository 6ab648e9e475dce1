// The share of its machine that an agent uses by default.
#pragma once

#include <cstddef>

namespace m31::agent {

struct Resources {
  unsigned cores = 1;
  std::size_t memory_bytes = 0;
};

// Returns all cores and half of the memory, or what a Slurm job or a container has been given.
Resources usable_resources();

}  // namespace m31::agent
