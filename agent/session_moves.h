// What the operator's commands do about the durable sessions of the shared store, which only a member with their key
// can adopt.
#pragma once

#include "agent/commands.h"
#include "runtime/cluster/constellation/constellation.h"

namespace m31::agent {

// Returns the sessions that no other member could adopt, with their owners.
std::map<std::string, std::string> sessions_without_heir(runtime::Constellation& members);

// ---- These are for a member that leaves, in this order.
// Returns the sessions of the shared store that this machine owns.
std::vector<std::string> own_shared_sessions();
// Gives their keys to the members on which this machine may log in. It fails if no other member has one afterwards.
Done find_heirs(runtime::Constellation& members, const std::vector<std::string>& sessions);
// Saves and stops them, and waits until they have been adopted. After a failure, they go on here.
Done hand_over(runtime::Constellation& members, const std::vector<std::string>& sessions);

}  // namespace m31::agent
