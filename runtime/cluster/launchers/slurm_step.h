// Chooses the node, cores and GPUs of an agent that starts as a step of the Slurm job in which this process runs.
#pragma once

#include <string>
#include <vector>

#include "runtime/base/addresses/address.h"

namespace m31::runtime {

// Returns options for srun, which go before those of the user. It reads the job's variables from the environment.
// REQUIRES: address.kind == Address::Kind::slurm.
std::vector<std::string> step_options(const Address& address);
// Returns the words to run in place of `srun`. They add the options for the GPUs of the job, if it has any.
std::vector<std::string> step_program(const Address& address);

}  // namespace m31::runtime
