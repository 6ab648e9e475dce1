// SshSession: an agent on a machine where nothing is installed. One `ssh` runs a script there that asks for the program
// `m31d` and its helpers unless ~/.cache/m31 has this build, and then starts it on the same standard input and output.
//
// $M31_SSH is the command in place of `ssh`, read by sh. It has a process group of its own, so that Ctrl-C does not end
// it; so it cannot ask for a password.
#pragma once

#include <sys/types.h>

#include <expected>
#include <functional>
#include <string>

#include "runtime/io/event_loop.h"
#include "runtime/io/fd.h"

namespace m31::runtime {

class SshSession {
 public:
  // Called once, by the loop, with a socket to the agent. It may destroy the session.
  using Ready = std::function<void(std::expected<Fd, std::string>)>;

  SshSession(EventLoop& loop, std::string host) : loop_(loop), host_(std::move(host)) {}
  ~SshSession();  // ends ssh, and so the agent
  SshSession(const SshSession&) = delete;

  std::expected<void, std::string> start(Ready ready);
  std::string last_error_line();  // of ssh or of the agent

 private:
  void watch_socket(bool uploads);
  void read_lines();
  void upload();
  void read_errors();
  void finish(bool is_ready);

  EventLoop& loop_;
  const std::string host_;
  Ready ready_;
  pid_t process_ = 0;
  Fd socket_, errors_;
  std::deque<std::pair<Fd, off_t>> uploads_;  // with their sizes
  off_t uploaded_bytes_ = 0;
  std::string line_, error_text_;
};

}  // namespace m31::runtime
