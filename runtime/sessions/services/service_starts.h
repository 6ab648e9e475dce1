// Finds the type of a service's state in the code of a session, because release 0.5.0 did not save it with the state.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "kernel/types/core.h"
#include "runtime/sessions/services/terms.h"

namespace m31::runtime::services {

using CellsByGeneration = std::map<std::uint32_t, const core::FnInstance*>;

// Returns the state's type for each call of `net.service` that may have started this service. `generation` is that of
// the cell in which its fibril began.
std::vector<const types::Type*> possible_state_types(const CellsByGeneration& cells, const Terms& terms,
                                                     std::uint32_t generation);

}  // namespace m31::runtime::services
