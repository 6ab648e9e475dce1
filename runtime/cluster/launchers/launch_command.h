// What differs between the kinds of launcher: the command for an address, and what to say when it fails.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "runtime/base/addresses/address.h"
#include "runtime/cluster/launchers/bootstrap.h"
#include "runtime/cluster/launchers/keeper.h"

namespace m31::runtime {

// REQUIRES: address.is_launched(). For k8s, its words are the command that enters the pod.
KeptCommand launch_command(const Address& address, const std::vector<AgentFile>& files);
std::vector<std::string> launcher_environment();

// Returns whether `kubectl exec` may succeed when it is tried again, because the cause lay on the way to the pod.
bool may_reach_pod_later(const std::vector<std::string>& said, bool had_the_right);

// Returns the last of the lines. If that only reports an exit status, the cause from an earlier line comes before it.
std::string last_complaint(const std::vector<std::string>& said);

// Returns a sentence for a launcher that ended before its agent started. `said` has the lines of its standard error.
std::string explain_failed_launch(const Address& address, const std::vector<std::string>& said);

// Returns whether an ssh server turned the connection away before the login, as it does beyond its MaxStartups.
bool was_turned_away(const std::vector<std::string>& said);

}  // namespace m31::runtime
