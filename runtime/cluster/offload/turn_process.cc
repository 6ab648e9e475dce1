#include "runtime/cluster/offload/turn_process.h"

#include <fcntl.h>

#include "runtime/base/processes/confine.h"

namespace m31::runtime {

namespace {
constexpr int agent_fd = 3;
}  // namespace

HelperCommand turn_command(const std::string& program, std::size_t memory_bytes_max, bool dies_with_thread,
                           const char* flag) {
  const std::string parent = std::to_string(dies_with_thread ? ::getpid() : 0);
  return {{.path = program, .arguments = {"m31d", flag, parent, std::to_string(memory_bytes_max)}, .folder = "/"},
          agent_fd};
}

void be_first_victim_of_oom_killer() {
  const Fd score(::open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC));
  [[maybe_unused]] const ssize_t written = ::write(score.get(), "1000", 4);
}

int confine_as_turn_process(int parent_pid, std::size_t memory_bytes_max, int lender) {
  be_first_victim_of_oom_killer();
  if (confine_process(parent_pid, {memory_bytes_max, lender}) != Confined::wholly) ::_exit(1);
  return agent_fd;
}

}  // namespace m31::runtime
