#include "jupyter/server.h"

#include <sched.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <iostream>
#include <thread>

#include "jupyter/error_content.h"
#include "jupyter/request_fields.h"
#include "kernel/base/strings.h"
#include "runtime/base/io/jobs.h"

namespace m31::jupyter {

namespace {

constexpr std::chrono::milliseconds look_for_parent_every{1000}, repeat_interrupt_every{50};
// Cells that a person has run in one go arrive within this time.
constexpr std::chrono::milliseconds abort_window{50};
constexpr auto end_patience = runtime::cleanup_time + std::chrono::milliseconds(500);
constexpr std::size_t queued_max = 10'000;

// Returns the process whose end also ends the kernel, or 0 if a person has started the kernel by hand. Jupyter may
// have started it through a wrapper, and may be gone already.
int parent_of_this_process() {
  const char* variable = std::getenv("JPY_PARENT_PID");
  const int jupyter = whole_number<int>(variable ? variable : "").value_or(0), parent = ::getppid();
  if (jupyter <= 0) return 0;
  return parent == 1 ? jupyter : parent;
}

bool is_query(const std::string& type) {
  return type == "complete_request" || type == "inspect_request" || type == "is_complete_request" ||
         type == "history_request" || type == "kernel_info_request";
}

std::string reply_type(const std::string& type) { return type.substr(0, type.rfind('_')) + "_reply"; }

// Returns a response of the debug adapter protocol.
Json no_debugger(const Json& request) {
  return {{"type", "response"},
          {"seq", 1},
          {"request_seq", request.at("seq")},
          {"success", false},
          {"command", request.at("command")},
          {"message", "this kernel has no debugger"},
          {"body", Json::object()}};
}

// xeus 2 takes a plain function to build the server, so the server reaches that function through the context.
struct ServerContext final : xeus::xcontext {
  std::unique_ptr<xeus::xserver> server;
};

}  // namespace

std::unique_ptr<xeus::xkernel> make_xkernel(const xeus::xconfiguration& config, std::unique_ptr<Server> server,
                                            std::unique_ptr<Kernel> kernel,
                                            std::unique_ptr<xeus::xhistory_manager> history) {
  // xeus prints banners on these streams, which would appear in the user's console. M31 uses neither of them.
  std::cout.setstate(std::ios::failbit);
  std::clog.setstate(std::ios::failbit);
  auto context = std::make_unique<ServerContext>();
  context->server = std::move(server);
  const auto take_server = [](xeus::xcontext& from, const xeus::xconfiguration&, Json::error_handler_t) {
    return std::move(static_cast<ServerContext&>(from).server);
  };
  return std::make_unique<xeus::xkernel>(config, Wire::user_name, std::move(context), std::move(kernel), take_server,
                                         std::move(history));
}

Server::Server(Wire& wire, Kernel& kernel, Publisher& publisher, Questions& questions, Comms& comms)
    : wire_(wire),
      kernel_(kernel),
      publisher_(publisher),
      questions_(questions),
      comms_(comms),
      parent_process_(parent_of_this_process()) {}

void Server::start_impl(xeus::xpub_message starting) {
  publish(std::move(starting), xeus::channel::SHELL);
  std::thread queries([this] { run_queries(); });
  std::thread sockets([this] { wire_.run(*this); });
  run_cells();
  queries.join();
  wire_.stop();
  sockets.join();
}

void Server::end(int status) {
  {
    const std::lock_guard lock(mutex_);
    if (ended_at_) return;
    ended_at_ = Clock::now();
    exit_status_ = status;
  }
  cells_changed_.notify_one();
  queries_changed_.notify_one();
  runtime::stop_all_jobs(status == 128 + SIGHUP ? SIGHUP : SIGTERM);
  kernel_.shutdown_request();
}

void Server::interrupt() {
  runtime::note_ctrl_c();
  {
    const std::lock_guard lock(mutex_);
    is_interrupted_ = is_evaluating_;
    aborted_count_ = cells_.size();
  }
  kernel_.interrupt();
}

void Server::on_signal(int number) { number == SIGINT ? interrupt() : end(128 + number); }

std::chrono::milliseconds Server::on_turn() {
  if (parent_process_ != 0 && ::getppid() != parent_process_) end(1);
  bool is_interrupted = false;
  {
    const std::lock_guard lock(mutex_);
    // A cell that cannot be stopped must not keep the process alive.
    if (ended_at_ && Clock::now() - *ended_at_ > end_patience) std::_Exit(exit_status_);
    is_interrupted = is_interrupted_;
  }
  // A session forgets earlier interrupts when a cell begins, so one that arrives just before that has to be repeated.
  if (is_interrupted) kernel_.interrupt();
  return std::min(publisher_.flush_due(), is_interrupted ? repeat_interrupt_every : look_for_parent_every);
}

void Server::on_request(Request request) {
  const std::string type = request.type();
  if (type == "execute_request") {
    enqueue(cells_, std::move(request));
    cells_changed_.notify_one();
  } else if (is_query(type)) {
    enqueue(queries_, std::move(request));
    queries_changed_.notify_one();
  } else if (type == "input_reply") {
    questions_.on_reply(request);
  } else {
    answer_without_xeus(request);
  }
}

void Server::enqueue(std::deque<Request>& queue, Request request) {
  std::unique_lock lock(mutex_);
  if (queue.size() < queued_max && !ended_at_) return queue.push_back(std::move(request));
  const char* reason = ended_at_ ? "the kernel is shutting down" : "too many requests are waiting";
  lock.unlock();
  answer(request, error_reply("LimitExceeded", reason));
}

void Server::answer(const Request& request, Json content) {
  publisher_.status(request.header(), "busy");
  wire_.reply(request, reply_type(request.type()), std::move(content));
  publisher_.status(request.header(), "idle");
}

void Server::answer_without_xeus(const Request& request) {
  const std::string type = request.type();
  publisher_.status(request.header(), "busy");
  if (type.ends_with("_request")) {
    const auto content = with_all_fields(type, request.content());
    wire_.reply(request, reply_type(type),
                content ? reply_without_xeus(type, *content) : error_reply("BadData", content.error()));
  } else if (type == "comm_open" || type == "comm_msg" || type == "comm_close") {
    try {
      comms_.on_message(request);
    } catch (const Json::exception& error) {
      wire_.reply(request, reply_type(type), error_reply("BadData", error.what()));
    }
  }
  publisher_.status(request.header(), "idle");
}

Json Server::reply_without_xeus(const std::string& type, const Json& content) {
  if (type == "comm_info_request") return comms_.info(content);
  if (type == "debug_request") return no_debugger(content);
  Json reply = {{"status", "ok"}};
  if (type == "connect_request") {
    reply.update(wire_.ports());
  } else if (type == "interrupt_request") {
    interrupt();
  } else if (type == "shutdown_request") {
    reply["restart"] = content.at("restart");
    stop();
  } else {
    // A front end with a newer protocol must not be left waiting.
    return error_reply("Unknown", "this kernel does not support " + type);
  }
  return reply;
}

void Server::run_queries() {
  for (;;) {
    std::unique_lock lock(mutex_);
    queries_changed_.wait(lock, [this] { return ended_at_ || !queries_.empty(); });
    if (ended_at_) return;
    const Request request = std::move(queries_.front());
    queries_.pop_front();
    lock.unlock();
    query_channel_ = request.channel;
    if (auto content = with_all_fields(request.type(), request.content())) {
      notify_control_listener(request.with_content(std::move(*content)));
    } else {
      answer(request, error_reply("BadData", content.error()));
    }
    wire_.wake();
  }
}

void Server::run_cells() {
  const auto has_work = [this] { return ended_at_ || !cells_.empty(); };
  for (;;) {
    std::unique_lock lock(mutex_);
    for (const auto until = Clock::now() + Wire::stays_awake_for; !has_work() && Clock::now() < until; lock.lock()) {
      lock.unlock();
      ::sched_yield();
    }
    cells_changed_.wait(lock, has_work);
    const bool is_aborted = aborted_count_ > 0;
    if (ended_at_ && !is_aborted) return;
    const Request request = std::move(cells_.front());
    cells_.pop_front();
    if (is_aborted) --aborted_count_;
    is_evaluating_ = !is_aborted;
    lock.unlock();
    if (is_aborted) {
      // xeus would report an error, and publish no status.
      answer(request, with_execution_count({{"status", "aborted"}}));
    } else {
      run_cell(request);
    }
    wire_.wake();
    lock.lock();
    is_evaluating_ = is_interrupted_ = false;
  }
}

void Server::run_cell(const Request& request) {
  auto content = with_all_fields(request.type(), request.content());
  if (!content) {
    const Json& sent = request.content();
    if (sent.value("stop_on_error", Json()) != false && sent.value("silent", Json()) != true) abort_after_error();
    return answer(request, with_execution_count(error_reply("BadData", content.error())));
  }
  kernel_.begin_cell(request.with_content(*content));
  // xeus would store the cell once more, after it has run and under a number of its own.
  (*content)["store_history"] = false;
  cell_channel_ = request.channel;
  notify_shell_listener(request.with_content(std::move(*content)));
  if (const auto status = kernel_.exit_status()) end(*status);
}

void Server::abort_after_error() {
  std::unique_lock lock(mutex_);
  cells_changed_.wait_for(lock, abort_window, [this] { return ended_at_.has_value(); });
  aborted_count_ = cells_.size();
}

// xeus also counts blank cells, and those that are not stored in the history.
Json Server::with_execution_count(Json content) const {
  content["execution_count"] = kernel_.execution_count();
  return content;
}

void Server::send_control_impl(xeus::xmessage reply) { wire_.forward(query_channel_, reply, reply.content()); }

void Server::send_stdin_impl(xeus::xmessage question) { wire_.forward(Channel::stdin_, question, question.content()); }

void Server::publish_impl(xeus::xpub_message message, xeus::channel source) {
  // xeus replies to a cell, aborts the queue, and then reports that it is idle. The reply is held until now, so that a
  // cell which a front end sends after it has seen an error is not aborted.
  if (source == xeus::channel::SHELL && cell_reply_) {
    wire_.forward(cell_channel_, *cell_reply_, with_execution_count(cell_reply_->content()));
    cell_reply_.reset();
  }
  const bool is_input = message.header().at("msg_type") == "execute_input";
  wire_.forward(message, is_input ? with_execution_count(message.content()) : message.content());
  // The front end can read the first messages while the cell runs.
  if (is_input) wire_.wake();
}

}  // namespace m31::jupyter
