// The script that starts an agent on a machine where nothing is installed, and the files that it may ask for.
//
// Unless the cache there has a whole copy of this build, the script prints `upload_request` for each file and reads it
// from standard input. It then prints `agent_is_starting`, and runs the agent on the same standard input and output.
#pragma once

#include <sys/types.h>

#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "runtime/base/io/fd.h"

namespace m31::runtime {

inline constexpr std::string_view upload_request = "m31:upload", agent_is_starting = "m31:ready";
// `kubectl run -i` loses what its command prints before it has attached. So the script of an `exec:` address first
// answers each empty line with this one, until it reads a line that is not empty.
inline constexpr std::string_view script_is_listening = "m31:listening";

struct AgentFile {
  std::string name;
  Fd file;  // It stays open, so an upgrade of this machine does not change what is copied.
  off_t size_bytes = 0;
};

// Returns m31d, its helpers, and the libraries that these need beside the C library. Thread: any.
const std::expected<std::vector<AgentFile>, std::string>& agent_files();

// The script is one line without `'`, `!` or a backslash, so any login shell passes it on between single quotes.
// If it `may_use_installed`, it prefers an m31d of the same build on the PATH there. On a machine of another
// architecture, it always needs an installed one.
std::string bootstrap_script(const std::vector<AgentFile>& files, bool may_use_installed);

}  // namespace m31::runtime
