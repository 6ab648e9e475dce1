#include "runtime/sessions/remote/call_reader.h"

#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <csignal>

#include "kernel/data/codec.h"
#include "runtime/execution/scheduler/processor.h"

namespace m31::runtime {

CallReader::CallReader(int socket, SessionState& session)
    : socket_(socket),
      session_(session),
      inbox_([&session] { session.home->interrupt(); }),
      thread_(start_quiet_thread([this] { read_frames(); })) {}

CallReader::~CallReader() {
  ::shutdown(socket_, SHUT_RDWR);
  thread_.join();
}

std::optional<CallRequest> CallReader::next_request() {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [this] { return request_ || is_stopped_; });
  return is_stopped_ ? std::nullopt : std::exchange(request_, std::nullopt);
}

void CallReader::drop_input() const { ::shutdown(input_.ours.get(), SHUT_RDWR); }

void CallReader::read_frames() {
  FrameReader reader(call_message_bytes_max);
  bool has_input = false, is_resident = false;
  while (const auto frame = await_frame(socket_, reader)) {
    const std::string_view bytes = *frame;
    if (bytes.empty()) break;
    const auto kind = static_cast<CallFrame>(bytes[0]);
    if (kind == CallFrame::signal && bytes.size() == 2) {
      on_signal(static_cast<unsigned char>(bytes[1]));
    } else if (has_input) {
      on_input(kind, bytes.substr(1));
    } else if (is_resident) {
      on_message(kind, bytes.substr(1));
    } else {
      auto request = codec::decode<CallRequest>(bytes);
      if (!request) break;
      has_input = request->has_input;
      is_resident = request->kind == CallKind::resident;
      const std::lock_guard lock(mutex_);
      request_ = std::move(request);
      changed_.notify_one();
    }
  }
  on_signal(SIGHUP);
}

// While the call does not read its input, only the end of the connection can be noticed.
void CallReader::on_input(CallFrame kind, std::string_view bytes) const {
  // After the end of the connection, input may have been dropped, so it must not seem complete.
  if (pollfd hangup{.fd = socket_, .events = POLLRDHUP}; kind == CallFrame::end && ::poll(&hangup, 1, 0) == 0)
    ::shutdown(input_.ours.get(), SHUT_WR);
  while (!bytes.empty()) {
    std::array<pollfd, 2> awaited{{{.fd = socket_, .events = POLLRDHUP}, {.fd = input_.ours.get(), .events = POLLOUT}}};
    if (::poll(awaited.data(), awaited.size(), -1) > 0 && awaited[0].revents != 0) return;
    const ssize_t sent = ::send(input_.ours.get(), bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    if (sent < 0 && errno != EAGAIN && errno != EINTR) return;
    bytes.remove_prefix(static_cast<std::size_t>(std::max<ssize_t>(sent, 0)));
  }
}

void CallReader::on_message(CallFrame kind, std::string_view bytes) {
  if (kind == CallFrame::message) return inbox_.put(std::string(bytes));
  if (kind == CallFrame::end) return inbox_.end();
  session_.home->mailbox().post([&session = session_, kind] {
    if (session.root) session.home->set_paused(*session.root, kind == CallFrame::pause);
  });
}

void CallReader::on_signal(int signal) {
  if (signal == SIGKILL) note_ctrl_c();
  stop_all_jobs(signal);
  session_.interrupted.store(true);
  session_.home->interrupt();
  const std::lock_guard lock(mutex_);
  is_stopped_ = true;
  changed_.notify_one();
}

}  // namespace m31::runtime
