#include "runtime/base/processes/child_process.h"

#include <sys/wait.h>

#include <csignal>

namespace m31::runtime {

static constexpr std::chrono::milliseconds pause_before_restart{100};

std::expected<Fd, int> ChildProcess::start(HelperCommand command, SocketPair sockets) {
  if (!sockets.ours.is_open()) return std::unexpected(sockets.error);
  command.process.descriptors[command.socket_number] = sockets.theirs.get();
  const auto started = spawn_process(command.process);
  if (!started) return std::unexpected(started.error());
  pid_ = *started;
  return std::move(sockets.ours);
}

bool ChildProcess::has_ended() {
  if (pid_ != 0 && ::waitpid(pid_, nullptr, WNOHANG) != 0) pid_ = 0;
  return pid_ == 0;
}

int ChildProcess::wait() {
  int status = 0;
  while (pid_ != 0 && ::waitpid(pid_, &status, 0) < 0 && errno == EINTR) continue;
  pid_ = 0;
  return status;
}

// A process that has been taken over may have left its group.
void ChildProcess::kill() const {
  if (pid_ != 0)
    for (const pid_t target : {pid_, -pid_}) ::kill(target, SIGKILL);
}

int ChildProcess::end() {
  cancel_timer();
  kill();
  frames_.reset();
  return wait();
}

std::expected<void, int> ChildProcess::supervise(EventLoop& loop, HelperCommand command, Supervision supervision) {
  loop_ = &loop;
  command_ = std::move(command);
  supervision_ = std::move(supervision);
  return connect();
}

std::expected<void, int> ChildProcess::connect() {
  auto socket = start(command_);
  if (!socket) return std::unexpected(socket.error());
  frames_ = std::make_unique<FrameStream>(
      *loop_, std::move(*socket), Fd(), supervision_.frame_bytes_max,
      FrameStream::Handlers{supervision_.came, [this](const std::string&) { abandon(); }});
  return {};
}

void ChildProcess::abandon() {
  const int status = end();
  if (supervision_.restarted) restart_later();
  const auto ended = supervision_.ended;  // The copy outlives this object.
  ended(status);
}

void ChildProcess::abandon_after(std::chrono::milliseconds delay) {
  cancel_timer();
  timer_ = loop_->add_timer(deadline_after(delay), [this] { abandon(); });
}

void ChildProcess::cancel_timer() {
  if (loop_) loop_->cancel_timer(timer_);
}

void ChildProcess::restart_later() {
  timer_ = loop_->add_timer(deadline_after(pause_before_restart),
                            [this] { connect() ? supervision_.restarted() : restart_later(); });
}

}  // namespace m31::runtime
