// The far end of RemoteCalls (runtime/cluster/constellation/remote_calls.h).
#pragma once

#include "runtime/session.h"

namespace m31::runtime {

// Runs the calls that come on `socket`, one after the other. When it ends, so do the call and its programs.
void serve_calls(int socket, NodeOptions options);

}  // namespace m31::runtime
