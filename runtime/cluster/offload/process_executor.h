// ProcessExecutor: an Executor with a turn process for each turn that runs, so that the system shares the cores among
// them and a crash has one cause. Processes are started when needed, kept, and never serve another coordinator.
#pragma once

#include <deque>
#include <list>
#include <map>

#include "runtime/cluster/offload/call_relay.h"
#include "runtime/cluster/offload/executor.h"
#include "runtime/cluster/offload/turn_process.h"
#include "runtime/cluster/wire/transport.h"

namespace m31::runtime {

struct ExecutorOptions {
  std::string program;  // that knows turn_process_flag
  std::size_t processes_max = 1;
  std::size_t process_bytes_max = 0;
  Log log;
  HelperCommand call_command;  // of the process that makes the calls of turns
};

class ProcessExecutor final : public Executor {
 public:
  ProcessExecutor(EventLoop& loop, ExecutorOptions options, Done done)
      : loop_(loop), options_(std::move(options)), done_(std::move(done)), calls_(loop, options_.call_command) {}
  ~ProcessExecutor() override;

  void handle(ToWorker message) override;
  std::size_t turns() const override;
  std::size_t held_bytes() const override;

 private:
  struct Process {
    ChildProcess child;
    std::map<SessionId, std::size_t> bundles;  // how many it was sent
    bool is_busy = false, is_withdrawn = false, is_recalled = false;
    TurnId turn = 0;
    std::uint64_t call = 0;  // its latest
  };

  void on(AddCode& added);
  void on(ForgetSession& ended);
  void on(TurnOrder& order);
  void on(RecallTurn& recall);
  void on(WithdrawTurn& withdrawal);
  void on(AskReport&) {}  // The Worker answers it.
  Process* running(TurnId turn);
  Process* start_process();
  void send_bundles(Process& process);
  void start_turns();
  void on_frame(Process& process, std::string_view frame);
  void on_call(Process& process, std::string_view call);
  void remove(Process& process, int wait_status);

  EventLoop& loop_;
  const ExecutorOptions options_;
  const Done done_;
  CallRelay calls_;
  std::map<SessionId, std::vector<std::string>> bundles_;  // as messages
  std::size_t bundle_bytes_ = 0;
  std::deque<TurnOrder> waiting_;  // for a process whose turn was withdrawn
  std::list<Process> processes_;
  EventLoop::TimerId warm_up_timer_;
};

}  // namespace m31::runtime
