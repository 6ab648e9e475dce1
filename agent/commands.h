// The commands of m31d. Each prints what it has to say, and gives what went wrong.
#pragma once

#include "agent/agent.h"

namespace m31::agent {

using Done = std::expected<void, std::string>;

Done print_key();
Done admit(const runtime::Key& key, const std::string& name, bool may_log_in);
Done invite(const InviteRequest& request);
// Returns the list of the member that the invitation leads to, which then has `self`.
std::expected<runtime::Membership, std::string> ask_to_join(const runtime::DirectoryOptions& invitation,
                                                            const runtime::Member& self);
Done join(std::string invitation, const std::string& name, bool starts_agent);  // "-": from standard input
// Changes the state of the named member, or of this machine if the name is empty, and waits until the members that
// answer know of it. Unless `is_forced` is set, a member that goes first hands over its part of the shared store.
Done set_state(const std::string& name, runtime::Member::State state, bool is_forced = false);
Done remove(const std::string& name);  // a member, or an admitted key
Done print_log(const std::string& name);
Done print_status();

}  // namespace m31::agent
