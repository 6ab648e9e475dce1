// FaceTerminal: the terminal of an attached front end, for the programs that its session runs. While one of them has
// the session's terminal, this one is raw and every key goes there.
//
// Thread: that of the loop.
#pragma once

#include <termios.h>

#include "runtime/base/io/event_loop.h"
#include "runtime/base/io/fd.h"
#include "runtime/sessions/remote/session_protocol.h"

namespace m31::runtime {

class FaceTerminal {
 public:
  FaceTerminal(EventLoop& loop, std::function<void(attach::Keys)> send);
  ~FaceTerminal() { lend(false); }

  void show(const attach::TerminalOutput& output);
  void lend(bool is_lent);
  void send_size() { send_keys({}); }

 private:
  void send_keys(std::string bytes);
  void follow_size();

  EventLoop& loop_;
  const std::function<void(attach::Keys)> send_;
  const Fd terminal_;
  bool is_lent_ = false;
  termios settings_{};
  EventLoop::TimerId timer_;
};

}  // namespace m31::runtime
