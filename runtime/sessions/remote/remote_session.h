// Sessions at an agent, for front ends (README.md beside this).
#pragma once

#include "runtime/sessions/remote/session_protocol.h"

namespace m31::runtime {

// The session of this name at the first agent of `node.connect`, which is started unless it runs; the other agents and
// the limits are those of a new one. Without a name it is new, and ends with the front end.
std::expected<std::unique_ptr<Session>, std::string> attach_session(NodeOptions node, const std::string& name,
                                                                    SessionOptions options);

struct SessionList {
  std::vector<std::pair<std::string, SessionInfo>> sessions;  // with the names of their agents
  std::vector<std::string> problems;
};
// Of the agents in `connect` and their members; empty: of this machine and its constellation.
SessionList find_sessions(const std::string& connect, bool only_with_jobs = false);
// `name` may begin with its agent: "big:work".
std::expected<void, std::string> end_found_session(const std::string& connect, const std::string& name);

}  // namespace m31::runtime
