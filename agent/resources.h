// The share of its machine that an agent uses by default.
#pragma once

#include <cstddef>

namespace m31::agent {

struct Resources {
  unsigned cores = 1;
  std::size_t memory_bytes = 0;
};

// Returns all cores and half of the memory of the machine or container, or what a Slurm job has been given.
Resources usable_resources();

}  // namespace m31::agent
