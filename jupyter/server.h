// The kernel's xeus::xserver. Unlike the servers that come with xeus, it keeps answering while a cell runs.
//
//   the wire's thread   queues requests, and answers those that must not wait or that xeus cannot answer
//   start()'s thread    passes the cells to xeus's shell listener, one after the other
//   the query thread    passes completion, inspection, history and kernel_info to xeus's control listener
//
// xeus 2 keeps one parent header for each listener, so each listener has its own thread, whichever socket a request
// came from. The reply returns to that socket. README.md lists what the server corrects in xeus's messages.
#pragma once

#include <chrono>
#include <condition_variable>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <xeus/xkernel.hpp>

#include "jupyter/comms.h"
#include "jupyter/kernel.h"
#include "jupyter/publisher.h"
#include "jupyter/questions.h"
#include "jupyter/wire.h"

namespace m31::jupyter {

class Server final : public xeus::xserver, xeus::xcontrol_messenger, Listener {
 public:
  Server(Wire& wire, Kernel& kernel, Publisher& publisher, Questions& questions, Comms& comms);

  // Returns the status for the process, once start() has returned.
  int exit_status() const { return exit_status_; }

 private:
  using Clock = std::chrono::steady_clock;

  // Blocks until a front end or a cell ends the kernel, or until the process that started it is gone.
  void start_impl(xeus::xpub_message starting) override;
  void stop_impl() override { end(0); }
  void send_shell_impl(xeus::xmessage reply) override { cell_reply_ = std::move(reply); }
  void send_control_impl(xeus::xmessage reply) override;
  void send_stdin_impl(xeus::xmessage question) override;
  void publish_impl(xeus::xpub_message message, xeus::channel source) override;
  void abort_queue_impl(const listener& /*abort*/, long /*interval_ms*/) override { abort_after_error(); }
  void update_config_impl(xeus::xconfiguration& config) const override { config = wire_.configuration(); }
  xeus::xcontrol_messenger& get_control_messenger_impl() override { return *this; }
  Json send_to_shell_impl(const Json& message) override { return notify_internal_listener(message); }

  void on_request(Request request) override;
  void on_signal(int number) override;
  std::chrono::milliseconds on_turn() override;

  void enqueue(std::deque<Request>& queue, Request request);
  void answer(const Request& request, Json content);
  void answer_without_xeus(const Request& request);
  Json reply_without_xeus(const std::string& type, const Json& content);
  void run_queries();
  void run_cells();
  void run_cell(const Request& request);
  Json with_execution_count(Json content) const;
  void abort_after_error();
  void interrupt();
  void end(int status);

  Wire& wire_;
  Kernel& kernel_;
  Publisher& publisher_;
  Questions& questions_;
  Comms& comms_;
  const int parent_process_;

  // Each of these belongs to the thread of its listener.
  Channel cell_channel_ = Channel::shell, query_channel_ = Channel::shell;
  std::optional<xeus::xmessage> cell_reply_;

  std::mutex mutex_;  // This guards all members below.
  std::condition_variable cells_changed_, queries_changed_;
  std::deque<Request> cells_, queries_;
  std::size_t aborted_count_ = 0;  // So many cells at the front of the queue must not run.
  bool is_evaluating_ = false, is_interrupted_ = false;
  std::optional<Clock::time_point> ended_at_;
  int exit_status_ = 0;
};

// Returns the xkernel that connects and owns these parts.
std::unique_ptr<xeus::xkernel> make_xkernel(const xeus::xconfiguration& config, std::unique_ptr<Server> server,
                                            std::unique_ptr<Kernel> kernel,
                                            std::unique_ptr<xeus::xhistory_manager> history);

}  // namespace m31::jupyter
