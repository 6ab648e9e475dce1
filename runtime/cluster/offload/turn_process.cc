#include "runtime/cluster/offload/turn_process.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>

#include <map>

#include "kernel/base/memory.h"
#include "runtime/base/io/frame_stream.h"
#include "runtime/base/processes/confine.h"
#include "runtime/cluster/offload/run_turn.h"

namespace m31::runtime {

namespace {

constexpr int agent_fd = 3;

class TurnServer {
 public:
  [[noreturn]] void serve() {
    for (;;) {
      const ToWorker message = await_message();
      if (const auto* added = std::get_if<AddCode>(&message)) code_[added->session].add(added->bundle);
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
  std::map<SessionId, shipping::ReceivedCode> code_;
};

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

void turn_process_main(int parent_pid, std::size_t memory_bytes_max) {
  ::prctl(PR_SET_NAME, "m31d-turns");
  confine_as_turn_process(parent_pid, memory_bytes_max);
  TurnServer().serve();
}

}  // namespace m31::runtime
