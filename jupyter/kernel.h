// Kernel: the xeus::xinterpreter over one Session. It evaluates cells, publishes their output, and answers completion and inspection.
//
// Thread: the server (server.h) runs the cells on one thread, and the other requests on a second one.
#pragma once

#include <mutex>
#include <optional>
#include <string>

#include <xeus/xinterpreter.hpp>

#include "jupyter/publisher.h"
#include "jupyter/questions.h"
#include "jupyter/wire.h"
#include "kernel/data/grid.h"
#include "runtime/session.h"

namespace m31::jupyter {

class Kernel final : public xeus::xinterpreter {
 public:
  Kernel(Publisher& publisher, Questions& questions, xeus::xhistory_manager& history) : publisher_(publisher), questions_(questions), history_(history) {}
  // Must be called before the server starts. The session is made after the kernel, because it reports to it.
  void use(runtime::Session& session) { session_ = &session; }

  // Numbers and stores the cell that xeus executes next, and keeps what xeus does not pass on: its id and its sender.
  // REQUIRES: the request has all its fields (request_fields.h).
  void begin_cell(Request request);
  int execution_count() const { return executed_; }
  std::optional<int> exit_status() const { return session_->exit_status(); }
  // Stops the cell that runs, with its fibrils. Any thread.
  void interrupt() { session_->interrupt(); }

  // What a fibril says that has outlived its cell, while no cell runs. On a thread of the session's.
  void on_late_event(const runtime::Event& event);
  // Shows a sentence about the agents in the cell that is running, or else in the next one. Any thread.
  void tell(const std::string& line);

 private:
#if XEUS_VERSION_MAJOR < 4
  Json execute_request_impl(int, const std::string& code, bool silent, bool, Json expressions, bool) override { return evaluate(code, silent, expressions); }
#else
  void execute_request_impl(send_reply_callback reply, int, const std::string& code, xeus::execute_request_config config, Json expressions) override {
    reply(evaluate(code, config.silent, expressions));
  }
#endif
  Json complete_request_impl(const std::string& code, int cursor) override;
  Json inspect_request_impl(const std::string& code, int cursor, int detail_level) override;
  Json is_complete_request_impl(const std::string& code) override;
  Json kernel_info_request_impl() override;
  void shutdown_request_impl() override { session_->leave(); }
  void configure_impl() override {}

  Json evaluate(const std::string& code, bool silent, const Json& expressions);
  void show_notes_in(std::string cell);           // empty: keep them
  void on_event(const std::string& cell, int number, const runtime::Event& event);
  void show(const std::string& cell, const runtime::Event& event);
  Json evaluate_expressions(const Json& expressions);

  Publisher& publisher_;
  Questions& questions_;
  xeus::xhistory_manager& history_;
  data::TableSettings tables_;
  runtime::Session* session_ = nullptr;
  std::mutex notes_mutex_;                        // guards these two
  std::string notes_, cell_for_notes_;

  // The evaluating thread's own:
  int executed_ = 0, unnumbered_ = 0;
  Request request_;
  std::string cell_;
  Json reply_, payload_;                          // of the cell that runs
};

}  // namespace m31::jupyter
