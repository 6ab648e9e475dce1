// How much of its machine an agent uses unless it is told otherwise.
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
