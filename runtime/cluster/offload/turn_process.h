// A turn process runs the turns of one coordinator, one at a time. A forged state can take over the process that
// restores it, so this one has nothing to take: no environment, no file, no socket but the one to its agent, and no
// system call but those that move bytes and memory. Its main loop is in runtime/execution/turns/turn_server.h.
#pragma once

#include <string>

#include "runtime/base/processes/child_process.h"

namespace m31::runtime {

inline constexpr const char* turn_process_flag = "--turns";  // PROGRAM --turns PARENT MEMORY
inline constexpr int lender_fd = 4;

// With `dies_with_thread`, the process is killed when the thread that starts it ends. With another flag, the program
// confines itself in the same way to do other work.
HelperCommand turn_command(const std::string& program, std::size_t memory_bytes_max, bool dies_with_thread,
                           const char* flag = turn_process_flag);

void be_first_victim_of_oom_killer();
// Gives up all rights, or exits if it cannot. Returns the socket to the agent. For `lender`, see confine.h.
int confine_as_turn_process(int parent_pid, std::size_t memory_bytes_max, int lender = -1);

}  // namespace m31::runtime
