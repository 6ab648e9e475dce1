// How `m31sh top` finds the sessions of a user. Each listens on top/PID-TAG.socket in the user's private folder of
// sockets (runtime/base/io/local_sockets.h). The tag of a named session is a hash of its name.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "runtime/base/io/fd.h"

namespace m31::runtime::top {

struct Listener {
  std::string path;
  Fd socket;
};
// It also removes the sockets of sessions that were killed.
std::expected<Listener, std::string> listen_for_viewers(const std::string& session_name);
bool is_from_this_user(const Fd& connection);

// Connects to each session that `which` names, which is a process id, the name of a session, or empty for all.
std::expected<std::vector<Fd>, std::string> connect_to_sessions(const std::string& which);
// Returns a connection to the named session on this machine.
std::expected<Fd, std::string> connect_to_named_session(const std::string& name);

}  // namespace m31::runtime::top
