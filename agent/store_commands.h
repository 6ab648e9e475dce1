// `m31d store init | status | grant | recover`, and what `leave` and `remove` do about the shared store.
#pragma once

#include "agent/arguments.h"
#include "agent/commands.h"

namespace m31::agent {

// Fails unless another member could now stop without harm, as far as this one is concerned.
Done check_readiness();
Done run_store_command(const Arguments& arguments);
// Moves the member's vote and copy to others. Unless it `is_patient`, it gives up after 5 s and says what that costs.
Done release_from_store(const runtime::Member& member, bool is_patient);

}  // namespace m31::agent
