// How a user's agents on one machine are found: each listens on a Unix socket of its name in $XDG_RUNTIME_DIR/m31, or
// else /tmp/m31-UID. Only that user can enter the folder, which is all the authentication there is.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "runtime/base/io/fd.h"

namespace m31::runtime {

struct LocalListener {
  std::string name, path;
  Fd socket;
  Fd lock;  // holds the name for as long as its process lives
};

inline constexpr std::string_view no_such_agent = "no such agent is running";  // how that error begins

std::expected<std::string, std::string> sockets_folder();  // It is made if it does not exist.
// Under the first name that is free: `name`, `name-2`, ..
std::expected<LocalListener, std::string> listen_locally(const std::string& name);
std::expected<Fd, std::string> connect_locally(const std::string& name);
std::vector<std::string> local_agent_names();  // sorted; also of agents that were killed
std::string machine_name();                    // the host's, if that can be an agent's

// These three use a path that is short enough for the address of a socket, wherever the folder is. If the result is
// not open, errno says why.
std::string path_in(const Fd& folder, const std::string& name);
Fd connect_in(const Fd& folder, const std::string& name);
Fd listen_in(const Fd& folder, const std::string& name);  // It replaces a file of that name.

}  // namespace m31::runtime
