// CallReader: reads what the shell sends to the process of its calls (runtime/cluster/constellation/remote_calls.h). It
// has its own thread, so that a signal arrives while a call is running. A signal, or the end of the connection,
// interrupts the session and stops its programs.
//
// Thread: the one that serves the calls.
#pragma once

#include <condition_variable>
#include <mutex>
#include <optional>
#include <thread>

#include "runtime/cluster/constellation/remote_calls.h"
#include "runtime/execution/fibrils/resident_inbox.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {

class CallReader {
 public:
  CallReader(int socket, SessionState& session);
  ~CallReader();

  // Waits for the next request. Returns nothing once the process is to exit.
  std::optional<CallRequest> next_request();
  int input() const { return input_.theirs.get(); }  // This is the standard input of a call that has one.
  void drop_input() const;
  ResidentInbox& inbox() { return inbox_; }

 private:
  void read_frames();
  void on_input(CallFrame kind, std::string_view bytes) const;
  void on_message(CallFrame kind, std::string_view bytes);
  void on_signal(int signal);

  const int socket_;
  SessionState& session_;
  const SocketPair input_ = make_socket_pair();
  ResidentInbox inbox_;
  std::mutex mutex_;  // It guards the next two.
  std::optional<CallRequest> request_;
  bool is_stopped_ = false;
  std::condition_variable changed_;
  std::thread thread_;
};

}  // namespace m31::runtime
