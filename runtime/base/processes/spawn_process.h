// Starting a process that is not of the terminal's: no signal is blocked or ignored in it, and it leads a process group of its own, so that
// Ctrl-C at the terminal is not for it. It gets the descriptors that the command names and no other.
#pragma once

#include <sys/types.h>

#include <expected>
#include <map>
#include <string>
#include <vector>

namespace m31::runtime {

struct ProcessCommand {
  std::string path;
  std::vector<std::string> arguments;   // The first is the program's name.
  // This maps a number in the child to a descriptor of ours, or to -1 for none. Standard streams default to /dev/null.
  std::map<int, int> descriptors;
  std::vector<std::string> environment;
  std::string folder;                   // If it is empty, the child starts in ours.
  bool leads_session = false;
};

// The error is an errno.
std::expected<pid_t, int> spawn_process(const ProcessCommand& command);
std::vector<std::string> own_environment();
// Returns "was killed by signal 9" or "ended with status 2".
std::string ending_text(int wait_status);

}  // namespace m31::runtime
