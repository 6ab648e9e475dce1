// PythonWorker: an interpreter that has loaded one module, and answers requests one at a time (python/m31/_worker.py).
// It is an external program like any other, so the jail, sandboxes and job control apply to it.
//
// Thread: the I/O thread.
#pragma once

#include "runtime/drivers/sh/error_output.h"
#include "runtime/drivers/sh/sh_program.h"

namespace m31::runtime {

class PythonWorker : public std::enable_shared_from_this<PythonWorker> {
 public:
  // `interpreter` is a word for /bin/sh.
  static std::string command_for(std::string_view interpreter);

  // `setup` describes the module.
  PythonWorker(IoThread& io, std::unique_ptr<ShProgram> program, ShCommand command, std::string_view setup);
  void keep(std::function<void()> on_end);  // Starts the fibril that looks after the process.

  // Returns the reply. After an error the worker is stopped, because a part of a frame may be under way.
  Reply ask(NativeFibril& self, std::string_view request, const Call& call);
  void stop(int signal);
  bool is_usable() const { return !is_stopped_ && !status_; }

 private:
  bool send(NativeFibril& self, std::string_view head, std::string_view body);
  bool receive(NativeFibril& self, char* to, std::size_t bytes);
  bool await(NativeFibril& self, const Fd& pipe, std::uint32_t events);
  Reply receive_reply(NativeFibril& self);
  Failure await_failure(NativeFibril& self);
  bool read_output();
  void show_output();

  IoThread& io_;
  const std::unique_ptr<ShProgram> program_;
  const ShCommand command_;
  std::string unsent_;  // This has the worker's own code until the first request.
  ErrorOutput output_;
  std::size_t shown_bytes_ = 0;                   // These belong to the present call.
  std::function<void(std::string)> show_output_;  // It is set during a call.
  NativeFibril* waiter_ = nullptr;                // This caller waits for the status.
  std::optional<std::expected<int, Failure>> status_;
  bool is_stopped_ = false;
};

}  // namespace m31::runtime
