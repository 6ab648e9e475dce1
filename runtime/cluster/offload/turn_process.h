// A turn process runs the turns of one coordinator, one at a time. A forged state can take over the process that
// restores it, so this one has nothing to take: no environment, no file, no socket but the one to its agent, and no
// system call but those that move bytes and memory.
//
// It reads ToWorker messages in frames (frame_stream.h) and answers each order with a TurnResult.
#pragma once

#include <sys/types.h>

#include <expected>
#include <string>

#include "runtime/base/io/fd.h"

namespace m31::runtime {

inline constexpr const char* turn_process_flag = "--turns";  // PROGRAM --turns PARENT MEMORY
inline constexpr int lender_fd = 4;

class TurnProcess {
 public:
  TurnProcess() = default;
  ~TurnProcess() { end(); }
  TurnProcess(const TurnProcess&) = delete;

  // Gives the socket to it. `dies_with_thread`: with the calling one, even in the middle of a turn.
  // With another flag, the program confines itself in the same way to do other work. A `lender` becomes its
  // descriptor `lender_fd`.
  std::expected<Fd, std::string> start(const std::string& program, std::size_t memory_bytes_max, bool dies_with_thread,
                                       const char* flag = turn_process_flag, const Fd& lender = {});
  bool has_ended();
  int end();  // kills it if it lives; its wait status

 private:
  pid_t pid_ = 0;
};

// Gives up all rights, or exits if it cannot. Returns the socket to the agent. For `lender`, see confine.h.
int confine_as_turn_process(int parent_pid, std::size_t memory_bytes_max, int lender = -1);
[[noreturn]] void turn_process_main(int parent_pid, std::size_t memory_bytes_max);

}  // namespace m31::runtime
