#include "runtime/execution/turns/turn_server.h"

#include <poll.h>
#include <sys/prctl.h>

#include <map>

#include "kernel/base/memory.h"
#include "kernel/data/codec.h"
#include "kernel/shipping/received_code.h"
#include "runtime/base/io/frame_stream.h"
#include "runtime/cluster/offload/turn_process.h"
#include "runtime/execution/turns/run_turn.h"

namespace m31::runtime {
namespace {

class TurnServer {
 public:
  explicit TurnServer(int agent_fd) : agent_fd_(agent_fd) {}

  [[noreturn]] void serve() {
    for (;;) {
      const ToWorker message = await_message();
      if (const auto* added = std::get_if<AddCode>(&message)) code_[added->session].add(added->bundle);
      if (const auto* ended = std::get_if<ForgetSession>(&message)) code_.erase(ended->session);
      if (const auto* order = std::get_if<TurnOrder>(&message)) answer(*order);
    }
  }

 private:
  std::string_view await_bytes() try {
    const auto frame = await_frame(agent_fd_, reader_);
    if (!frame) ::_exit(0);
    return *frame;
  } catch (const std::bad_alloc&) {
    ::_exit(1);  // The rest of the frame would be taken for the next message.
  }

  ToWorker message_in(std::string_view frame) {
    auto message = decode_to_worker(frame);
    if (!message) ::_exit(0);
    if (reader_.empty()) reader_.drop_used();
    return std::move(*message);
  }

  ToWorker await_message() { return message_in(await_bytes()); }

  static TurnRequest request_in(const ToWorker& message) {
    return std::holds_alternative<RecallTurn>(message) ? TurnRequest::recall : TurnRequest::withdraw;
  }

  // The agent answers each call once, also if the turn is recalled or withdrawn meanwhile.
  std::string ask(const TurnCall& call) {
    const std::string question = turn_call_tag + codec::encode(call);
    if (question.size() > state_bytes_max || !write_frame(agent_fd_, question)) return {};
    std::string_view frame = await_bytes();
    for (; !frame.starts_with(turn_answer_tag); frame = await_bytes()) heard_ = request_in(message_in(frame));
    std::string answer(frame.substr(1));
    if (reader_.empty()) reader_.drop_used();
    return answer;
  }

  // While a turn runs, the agent says nothing but of that turn.
  TurnRequest poll() {
    if (heard_ != TurnRequest::none) return std::exchange(heard_, TurnRequest::none);
    pollfd readable{.fd = agent_fd_, .events = POLLIN};
    if (const timespec at_once{}; reader_.empty() && ::ppoll(&readable, 1, &at_once, nullptr) <= 0)
      return TurnRequest::none;
    return request_in(await_message());
  }

  void answer(const TurnOrder& order) {
    keep_memory_reserve();
    heard_ = TurnRequest::none;
    bool is_answered = false;
    try {
      const std::string result = encode(run_turn(
          order, shipping::ReceivedCode::find_in, &code_[order.session], [this] { return poll(); },
          [this](const TurnCall& call) { return ask(call); }));
      is_answered = result.size() <= turn_message_bytes_max && write_frame(agent_fd_, result);
    } catch (const std::bad_alloc&) {
      is_answered = false;
    }
    if (!is_answered) write_frame(agent_fd_, encode(TurnResult{order.id, TurnEnd::too_large}));
  }

  const int agent_fd_;
  FrameReader reader_{turn_message_bytes_max};
  std::map<SessionId, shipping::ReceivedCode> code_;
  TurnRequest heard_ = TurnRequest::none;  // while it waited for an answer
};

}  // namespace

void turn_process_main(int parent_pid, std::size_t memory_bytes_max) {
  ::prctl(PR_SET_NAME, "m31d-turns");
  TurnServer(confine_as_turn_process(parent_pid, memory_bytes_max)).serve();
}

}  // namespace m31::runtime
