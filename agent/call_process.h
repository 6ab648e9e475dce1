// The call process makes the calls of one coordinator's turns (runtime/cluster/offload/turn_call.h) with the usual
// drivers. It is not confined, and a turn process that has been taken over can send it anything. It therefore only
// reads a fixed list of calls whose arguments are strings, and leaves their parsing to m31-parse.
#pragma once

#include <string>

#include "runtime/base/processes/child_process.h"
#include "runtime/cluster/offload/turn_call.h"

namespace m31::agent {

// `rights` is a set of CallRights.
runtime::HelperCommand call_command(const std::string& agent_name, unsigned cores, unsigned rights);
// It gets the three arguments after the flag, and exits when the agent closes its socket.
[[noreturn]] void call_process_main(char** arguments);

}  // namespace m31::agent
