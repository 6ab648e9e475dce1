#include "runtime/cluster/offload/turn_process.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include <csignal>
#include <map>

#include "kernel/base/memory.h"
#include "runtime/base/io/frame_stream.h"
#include "runtime/base/processes/confine.h"
#include "runtime/base/processes/spawn_process.h"
#include "runtime/cluster/offload/run_turn.h"

namespace m31::runtime {

namespace {

constexpr int agent_fd = 3;

class TurnServer {
 public:
  [[noreturn]] void serve() {
    for (;;) {
      const ToWorker message = await_message();
      if (const auto* added = std::get_if<AddCell>(&message)) code_[added->session].add(added->cell);
      if (const auto* ended = std::get_if<ForgetSession>(&message)) code_.erase(ended->session);
      if (const auto* order = std::get_if<TurnOrder>(&message)) answer(*order);
    }
  }

 private:
  ToWorker await_message() {
    const auto frame = await_frame(agent_fd, reader_);
    auto message = frame ? decode_to_worker(*frame) : std::nullopt;
    if (!message) ::_exit(0);
    if (reader_.empty()) reader_.drop_used();
    return std::move(*message);
  }

  // While a turn runs, the agent says nothing but of that turn.
  TurnRequest poll() {
    pollfd readable{.fd = agent_fd, .events = POLLIN};
    if (const timespec at_once{}; reader_.empty() && ::ppoll(&readable, 1, &at_once, nullptr) <= 0)
      return TurnRequest::none;
    return std::holds_alternative<RecallTurn>(await_message()) ? TurnRequest::recall : TurnRequest::withdraw;
  }

  void answer(const TurnOrder& order) {
    keep_memory_reserve();
    bool is_answered = false;
    try {
      const std::string result = encode(run_turn(order, code_[order.session], [this] { return poll(); }));
      is_answered = result.size() <= turn_message_bytes_max && write_frame(agent_fd, result);
    } catch (const std::bad_alloc&) {
      is_answered = false;
    }
    if (!is_answered) write_frame(agent_fd, encode(TurnResult{order.id, TurnEnd::too_large}));
  }

  FrameReader reader_{turn_message_bytes_max};
  std::map<SessionId, CodeCache> code_;
};

void be_first_victim_of_oom_killer() {
  const Fd score(::open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC));
  [[maybe_unused]] const ssize_t written = ::write(score.get(), "1000", 4);
}

}  // namespace

std::expected<Fd, std::string> TurnProcess::start(const std::string& program, std::size_t memory_bytes_max,
                                                  bool dies_with_thread, const char* flag, const Fd& lender) {
  SocketPair sockets = make_socket_pair();
  // This copy is out of the way of the descriptors that are set before it.
  const Fd passed(lender.is_open() ? ::fcntl(lender.get(), F_DUPFD_CLOEXEC, lender_fd + 1) : -1);
  if (!sockets.ours.is_open() || passed.is_open() != lender.is_open()) return std::unexpected(system_message(errno));
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, sockets.theirs.get(), agent_fd);
  if (passed.is_open()) posix_spawn_file_actions_adddup2(&actions, passed.get(), lender_fd);
  for (int fd = 0; fd < agent_fd; ++fd) posix_spawn_file_actions_addopen(&actions, fd, "/dev/null", O_RDWR, 0);
  posix_spawn_file_actions_addchdir_np(&actions, "/");
  const std::string parent = std::to_string(dies_with_thread ? ::getpid() : 0),
                    memory = std::to_string(memory_bytes_max);
  const char* arguments[] = {"m31d", flag, parent.c_str(), memory.c_str(), nullptr};
  char* no_environment[] = {nullptr};
  if (const int error = spawn_process(pid_, program.c_str(), actions, const_cast<char**>(arguments), no_environment,
                                      (passed.is_open() ? lender_fd : agent_fd) + 1))
    return std::unexpected(program + ": " + system_message(error));
  return std::move(sockets.ours);
}

bool TurnProcess::has_ended() {
  if (pid_ != 0 && ::waitpid(pid_, nullptr, WNOHANG) != 0) pid_ = 0;
  return pid_ == 0;
}

int TurnProcess::end() {
  int status = 0;
  if (pid_ == 0) return status;
  ::kill(pid_, SIGKILL);
  ::waitpid(std::exchange(pid_, 0), &status, 0);
  return status;
}

int confine_as_turn_process(int parent_pid, std::size_t memory_bytes_max, int lender) {
  be_first_victim_of_oom_killer();
  if (confine_process(parent_pid, memory_bytes_max, lender) != Confined::wholly) ::_exit(1);
  return agent_fd;
}

void turn_process_main(int parent_pid, std::size_t memory_bytes_max) {
  ::prctl(PR_SET_NAME, "m31d-turns");
  confine_as_turn_process(parent_pid, memory_bytes_max);
  TurnServer().serve();
}

}  // namespace m31::runtime
