// Creating, restoring and recovering the shared store. Each begins a generation that has one copy, and then waits for
// the others. All functions block, and show their progress and their warnings on standard error.
#pragma once

#include "runtime/shared_store/client/administration.h"

namespace m31::runtime::replication {

// Begins a generation at `agent` that replaces those in `before`, and returns the number of its copies. It fails unless
// the new store comes to tolerate as many failures as the old one, as far as the members that answer can.
store::Result<std::uint32_t> found_generation(Routes& routes, const std::string& agent, const BeginGeneration& order,
                                              const Survey& before, std::string_view program);

std::size_t count_agents(Routes& routes);

}  // namespace m31::runtime::replication
