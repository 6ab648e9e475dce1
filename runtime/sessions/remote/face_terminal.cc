#include "runtime/sessions/remote/face_terminal.h"

#include <fcntl.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>

#include <csignal>

namespace m31::runtime {

FaceTerminal::FaceTerminal(EventLoop& loop, std::function<void(attach::Keys)> send)
    : loop_(loop), send_(std::move(send)), terminal_(::open("/dev/tty", O_RDWR | O_CLOEXEC | O_NOCTTY)) {}

void FaceTerminal::show(const attach::TerminalOutput& output) {
  if (output.is_lent) lend(true);
  write_all(terminal_.get(), output.bytes);
  lend(output.is_lent);
}

void FaceTerminal::lend(bool is_lent) {
  const int fd = terminal_.get();
  if (is_lent && is_lent_) return;
  loop_.cancel_timer(timer_);
  if (is_lent == is_lent_ || (is_lent && ::tcgetattr(fd, &settings_) != 0)) return;
  if (is_lent && ::tcgetpgrp(fd) != ::getpgrp()) {  // stopped as any job in the background, until `fg`
    ::kill(0, SIGTTIN);
    timer_ = loop_.add_timer(deadline_after(std::chrono::milliseconds(50)), [this] { lend(true); });
    return;
  }
  is_lent_ = is_lent;
  termios settings = settings_;
  if (is_lent) ::cfmakeraw(&settings);
  ::tcsetattr(fd, TCSADRAIN, &settings);
  if (!is_lent) return loop_.unwatch(fd);
  follow_size();
  loop_.watch(fd, EPOLLIN, [this, fd](std::uint32_t) {
    char bytes[1024];
    const ssize_t count = ::read(fd, bytes, sizeof bytes);
    count > 0 ? send_keys({bytes, static_cast<std::size_t>(count)}) : lend(false);
  });
}

void FaceTerminal::follow_size() {
  send_size();
  timer_ = loop_.add_timer(deadline_after(std::chrono::milliseconds(250)), [this] { follow_size(); });
}

void FaceTerminal::send_keys(std::string bytes) {
  winsize size{};
  if (::ioctl(terminal_.get(), TIOCGWINSZ, &size) == 0) send_({std::move(bytes), size.ws_row, size.ws_col});
}

}  // namespace m31::runtime
