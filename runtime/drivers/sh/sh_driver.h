// The driver `sh` (drivers.h says what it answers), and what the mantle asks of it beside: programs that run on.
#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <string>

#include "runtime/drivers/call_queue.h"
#include "runtime/drivers/sh/open_program.h"

namespace m31::runtime {

class ShDriver final : public Driver {
 public:
  ShDriver(IoThread& io, std::string jail_path, EndSandbox end_sandbox);
  ~ShDriver() override { io_.stop(); }

  std::string_view name() const override { return "sh"; }
  void call(Call call, Answer answer) override { queue_.call(std::move(call), std::move(answer)); }
  void cancel(std::uint64_t fibril) override { queue_.cancel(fibril); }
  bool has_failed() const override { return queue_.has_failed(); }

  // Any thread. Starts a program that runs until it ends or nobody holds it; answered on the I/O thread, once it runs.
  using Opened = std::function<void(std::expected<std::shared_ptr<OpenProgram>, Failure>)>;
  // `box`: of who starts it, or null.
  void open(ShCommand command, std::shared_ptr<Sandbox> sandbox, Opened opened);
  bool has_many_open() const;                            // Any thread.
  struct Log {
    std::string output, errors;                          // Only their ends are kept.
    std::string warning;
  };
  // I/O thread. Runs a command without input. It fills the log also if the command fails.
  std::expected<void, Failure> run_with_log(NativeFibril& self, ShCommand command, std::shared_ptr<Sandbox> sandbox, Log& log);

 private:
  struct Run;
  struct TerminalJob;
  Reply run_command(NativeFibril& self, const ShCommand& command, const data::Text& input, bool gives_status, const Call* call);
  Reply start_job(NativeFibril& self, ShCommand command);
  Reply resume_job(NativeFibril& self);
  Reply await_job(NativeFibril& self, const std::shared_ptr<TerminalJob>& job);
  Reply perform(NativeFibril& self, const Call& call);
  Reply run_block(NativeFibril& self, const Call& call);
  Reply run_for(NativeFibril& self, const Call& call);
  std::expected<int, Failure> run_to_its_end(NativeFibril& self, const ShCommand& command, const std::shared_ptr<Run>& run, bool keeps_errors);
  std::weak_ptr<NativeFibril> start_pump(const std::shared_ptr<Run>& run, std::function<void(NativeFibril&, Run&)> body);
  std::expected<std::shared_ptr<OpenProgram>, Failure> open_here(NativeFibril& self, const ShCommand& command);

  IoThread& io_;
  const std::string jail_path_;
  const EndSandbox end_sandbox_;
  TerminalLoan terminal_;
  std::vector<std::shared_ptr<TerminalJob>> suspended_;  // The latest is the last.
  std::atomic<unsigned> open_{0};                        // programs that run on
  unsigned logged_ = 0;                                  // So many calls of run_with_log are under way.
  CallQueue queue_;
};

}  // namespace m31::runtime
