// RawMode: while it exists, the terminal passes on each key at once and does not echo it.
#pragma once

#include <termios.h>
#include <unistd.h>

#include <csignal>

#include "shell/output.h"

namespace m31::shell {

// Output is still processed, so that others may write lines. A new size ends a wait with `unblocked`, and nothing else.
class RawMode {
 public:
  explicit RawMode(Output& out) : out_(out) {
    ::tcgetattr(STDIN_FILENO, &cooked_);
    termios raw = cooked_;
    raw.c_iflag &= ~(BRKINT | ICRNL | INLCR | ISTRIP | IXON);
    raw.c_lflag &= ~(ECHO | ICANON | IEXTEN | ISIG);
    raw.c_cc[VMIN] = 1;
    raw.c_cc[VTIME] = 0;
    ::tcsetattr(STDIN_FILENO, TCSADRAIN, &raw);
    struct sigaction action {};
    action.sa_handler = [](int) {};
    sigaddset(&action.sa_mask, SIGWINCH);
    ::pthread_sigmask(SIG_BLOCK, &action.sa_mask, &unblocked);
    ::sigaction(SIGWINCH, &action, &on_resize_);
    out_.write("\x1b[?2004h");
  }
  ~RawMode() {
    out_.write("\x1b[?2004l");
    ::tcsetattr(STDIN_FILENO, TCSADRAIN, &cooked_);
    out_.flush();
    ::sigaction(SIGWINCH, &on_resize_, nullptr);
    ::pthread_sigmask(SIG_SETMASK, &unblocked, nullptr);
  }
  RawMode(const RawMode&) = delete;

  sigset_t unblocked{};

 private:
  Output& out_;
  termios cooked_{};
  struct sigaction on_resize_ {};
};

}  // namespace m31::shell
