// ChildProcess: a child process that works for this one and is connected to it by a socket. It is killed, with its
// process group, when this object is destroyed.
//
// The child confines itself (confine.h), because it has to load its libraries first.
#pragma once

#include <chrono>
#include <expected>
#include <functional>
#include <memory>

#include "runtime/base/io/frame_stream.h"
#include "runtime/base/processes/spawn_process.h"

namespace m31::runtime {

struct HelperCommand {
  ProcessCommand process;
  int socket_number = 0;  // The child finds its end of the socket under this descriptor.
};

class ChildProcess {
 public:
  ChildProcess() = default;
  ChildProcess(const ChildProcess&) = delete;
  ~ChildProcess() { end(); }

  // Returns our end of the sockets, or an errno. REQUIRES: it is not running.
  std::expected<Fd, int> start(HelperCommand command, SocketPair sockets = make_socket_pair());
  pid_t pid() const { return pid_; }  // It is 0 once the process has been reaped.
  bool has_ended();
  void kill() const;
  // Both return the wait status. `end` first kills the process, and cancels a restart. It calls no handler.
  int wait();
  int end();

  // ---- for helpers that exchange frames on an event loop
  struct Supervision {
    std::size_t frame_bytes_max = 0;
    std::function<void(std::string_view frame)> came;  // This handler and the next may destroy the object.
    std::function<void(int wait_status)> ended;
    std::function<void()> restarted;  // Without this handler, the process is not restarted.
  };
  std::expected<void, int> supervise(EventLoop& loop, HelperCommand command, Supervision supervision);
  FrameStream* frames() const { return frames_.get(); }  // It is null while no process runs.
  // These kill the process, and then treat it as if it had died by itself.
  void abandon();
  void abandon_after(std::chrono::milliseconds delay);
  void cancel_timer();

 private:
  std::expected<void, int> connect();
  void restart_later();

  pid_t pid_ = 0;
  EventLoop* loop_ = nullptr;
  HelperCommand command_;
  Supervision supervision_;
  std::unique_ptr<FrameStream> frames_;
  EventLoop::TimerId timer_{};
};

}  // namespace m31::runtime
