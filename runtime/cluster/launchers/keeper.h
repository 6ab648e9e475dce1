// The keeper: a small process between the shell and one launcher, which ends that launcher in order however the shell
// ends, even by SIGKILL. A launcher such as srun only gives its job back if it gets that chance.
//
// When the shell's end of the lifeline closes, so has the launcher's input. The keeper waits a moment if an agent was
// running, then sends SIGTERM, and later SIGKILL.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "runtime/base/io/fd.h"

namespace m31::runtime {

inline constexpr const char* keeper_flag = "--keep";  // m31d --keep MILLISECONDS PROGRAM [ARGUMENT..]
// The keeper's line on standard error begins so if the program cannot be started.
inline constexpr std::string_view cannot_run = "cannot run ";

struct KeptCommand {
  std::vector<std::string> words, environment;
  std::chrono::milliseconds time_to_end;  // It gets this long between SIGTERM and SIGKILL.
};

// The keepers whose lifelines were cut. Its destructor waits for them, so that no launcher outlives the program.
class EndingKeepers {
 public:
  EndingKeepers() = default;
  EndingKeepers(const EndingKeepers&) = delete;
  ~EndingKeepers();
  void add(pid_t keeper);

 private:
  std::vector<pid_t> keepers_;
};

// The shell's side of a keeper. Destroying it cuts the lifeline.
class Keeper {
 public:
  explicit Keeper(EndingKeepers& ending) : ending_(ending) {}
  Keeper(const Keeper&) = delete;
  ~Keeper();

  // The command gets `data` as its standard input and output. It runs in a session of its own, so it has no terminal.
  std::expected<void, std::string> start(const KeptCommand& command, const Fd& data, const SocketPair& errors);
  void note_running_agent() const;

 private:
  EndingKeepers& ending_;
  pid_t pid_ = 0;
  Fd lifeline_;
};

// `arguments` are those after the flag.
[[noreturn]] void keeper_main(char** arguments);

}  // namespace m31::runtime
