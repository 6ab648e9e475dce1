// The commands of m31d. Each prints what it has to say, and gives what went wrong.
#pragma once

#include "agent/agent.h"

namespace m31::agent {

using Done = std::expected<void, std::string>;

Done print_key();
Done admit(const runtime::Key& key, const std::string& name, bool may_log_in);
Done invite(const InviteRequest& request);
Done join(std::string invitation, const std::string& name, bool starts_agent);  // "-": from standard input
// Of the member of that name; empty: of this machine. Waits until those that answer have heard of it. Unless
// it `is_forced`, one that goes hands its part of the shared store over first.
Done set_state(const std::string& name, runtime::Member::State state, bool is_forced = false);
Done remove(const std::string& name);  // a member, or an admitted key
Done print_log(const std::string& name);
Done print_status();

}  // namespace m31::agent
