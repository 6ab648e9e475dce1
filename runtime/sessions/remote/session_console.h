// SessionConsole: standard error and the controlling terminal of a session's process. A thread of its own reads what
// is written there, for it may have to wait for the log.
#pragma once

#include <atomic>
#include <mutex>
#include <thread>

#include "runtime/base/io/fd.h"
#include "runtime/sessions/remote/session_protocol.h"

namespace m31::runtime {

class SessionConsole {
 public:
  // REQUIRES: this process leads a session that has no terminal.
  SessionConsole(bool has_terminal, std::function<void(const attach::Entry&)> say);
  ~SessionConsole();

  void drain();  // says all that was written so far
  void drain_if_lent() {
    if (is_lent_) drain();
  }
  void type(const attach::Keys& keys) const;
  void tell_loan_again() { is_lent_ = false; }  // to a new front end

 private:
  const std::function<void(const attach::Entry&)> say_;
  Fd errors_, master_, terminal_;
  std::mutex mutex_;  // of drain
  std::atomic<bool> is_lent_{false}, is_ending_{false};
  std::thread thread_;
};

}  // namespace m31::runtime
