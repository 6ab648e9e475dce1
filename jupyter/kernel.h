// Kernel: what the messages mean (Jupyter messaging protocol 5.3), over one Session.
//
//   wire's thread      on_request: interrupts, shutdown, kernel_info, history, comms and input replies are dealt with at once; cells are
//                      queued; completion, inspection and is_complete go to the helper
//   run()'s thread     evaluates the queued cells, one after the other, and publishes what they say
//   helper             answers completion and inspection, also while a cell runs
//
// The library xeus is not used, because it evaluates on the thread that reads the shell socket (README.md).
//
// A cell that fails aborts those that are queued behind it when they came before its reply went out (stop_on_error).
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "jupyter/comms.h"
#include "jupyter/publisher.h"
#include "jupyter/questions.h"
#include "jupyter/wire.h"
#include "kernel/data/grid.h"
#include "runtime/session.h"
#include "runtime/session/history.h"

namespace m31::jupyter {

class Kernel final : public Listener {
 public:
  Kernel(Wire& wire, Publisher& publisher, Questions& questions, Comms& comms);
  ~Kernel() override;
  // Evaluates cells until a front end asks for the end, or the process that started this one is gone. Blocks. Gives the exit status.
  int run(runtime::Session& session);

  void on_request(Request request) override;
  void on_signal(int number) override;
  std::chrono::milliseconds on_turn() override;
  // What a fibril says that has outlived its cell, while no cell runs. On a thread of the session's.
  void on_late_event(const runtime::Event& event);
  // Shows a sentence about the agents in the cell that is running, or else in the next one. Any thread.
  void tell(const std::string& line);

 private:
  void evaluate(Request& request);
  void show_notes_in(std::string cell);           // empty: keep them
  void announce(Request& request);                // once
  void on_event(const std::string& cell, int number, const runtime::Event& event);
  void show(const std::string& cell, const runtime::Event& event);
  Json evaluate_expressions(const Json& expressions);
  void abort_queued();
  void send_aborted();
  void interrupt();                               // of the wire's thread
  void answer_at_once(const Request& request, const std::string& type);
  Json history_content(const Json& content) const;
  void end(int status);
  void help_out();
  bool is_orphan() const;

  Wire& wire_;
  Publisher& publisher_;
  Questions& questions_;
  Comms& comms_;
  data::TableSettings tables_;
  std::atomic<runtime::Session*> session_{nullptr};
  runtime::History history_;
  const int parent_process_;
  const std::vector<std::string> past_inputs_;    // of sessions before this one
  std::thread helper_, wire_thread_;
  std::mutex notes_mutex_;                        // guards these two
  std::string notes_, cell_for_notes_;

  mutable std::mutex mutex_;                      // guards all below
  std::condition_variable changed_;
  std::deque<Request> cells_, asked_, aborted_;   // for run()'s thread, for the helper, not to be run any more
  std::vector<std::string> inputs_;               // of this session; inputs_[n - 1] is that of [n]
  bool ends_ = false;
  std::uint64_t evaluations_ = 0, interrupted_ = 0;   // of cells begun; which of them is to be stopped, 0: none
  bool is_evaluating_ = false;
  int status_ = 0;
  std::chrono::steady_clock::time_point ended_at_{};

  // The evaluating thread's own:
  int executed_ = 0, unnumbered_ = 0;
  Json reply_, payload_;                          // of the cell that runs
};

}  // namespace m31::jupyter
