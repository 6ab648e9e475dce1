// Sessions at an agent, for front ends (README.md beside this).
#pragma once

#include "runtime/sessions/remote/session_protocol.h"

namespace m31::runtime {

// The session of this name at the first agent of `node.connect`, which is started unless it runs; the other agents and
// the limits are those of a new one. Without a name it is new, and ends with the front end.
std::expected<std::unique_ptr<Session>, std::string> attach_session(NodeOptions node, const std::string& name,
                                                                    SessionOptions options);

}  // namespace m31::runtime
