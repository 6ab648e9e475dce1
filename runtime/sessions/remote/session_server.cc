#include "runtime/sessions/remote/session_server.h"

#include <sys/epoll.h>
#include <sys/signalfd.h>

#include <csignal>

#include "kernel/data/codec.h"
#include "runtime/base/addresses/address.h"
#include "runtime/base/processes/blocked_signals.h"
#include "runtime/cluster/launchers/build_id.h"
#include "runtime/cluster/wire/value_codec.h"
#include "runtime/execution/node/node.h"

namespace m31::runtime {

namespace {
constexpr unsigned session_ends_within_s = 10;
constexpr std::size_t shown_cell_bytes = 60, shown_error_bytes = 200;

std::string first_line_of_error(std::string_view text) {
  constexpr std::string_view prefix = "error: ";
  if (text.starts_with(prefix)) text.remove_prefix(prefix.size());
  return printable(text.substr(0, std::min(text.find('\n'), shown_error_bytes)));
}
}  // namespace

class SessionServer::FaceDriver final : public Driver {
 public:
  FaceDriver(SessionServer& server, std::string_view name) : server_(server), name_(name) {}
  std::string_view name() const override { return name_; }

  void call(Call call, Answer answer) override {
    server_.io_.post([&server = server_, call = std::move(call), answer = std::move(answer)] {
      const std::uint64_t id = ++server.last_call_;
      server.calls_[id] = {attach::encode_call(id, call), answer, server.log_.position().end};
      server.flush();
    });
  }

  void cancel(std::uint64_t fibril) override {
    server_.io_.post([&server = server_, fibril] {
      if (std::erase_if(server.calls_, [&](const auto& each) { return each.second.call.fibril == fibril; }))
        server.send(attach::DriverCall{.fibril = fibril});
    });
  }

 private:
  SessionServer& server_;
  const std::string name_;
};

SessionServer::SessionServer(SessionRequest request, bool has_died_before)
    : request_(std::move(request)),
      files_(SessionFiles::of(request_.name)),
      log_(files_ ? files_->make_spool() : Fd()),
      console_(request_.has_terminal, [this](const attach::Entry& entry) { append(entry); }),
      info_{.name = request_.name, .pid = static_cast<std::uint32_t>(::getpid())} {
  if (!request_.terminal_type.empty()) ::setenv("TERM", request_.terminal_type.c_str(), 1);
  if (has_died_before) say(note_event("the earlier session of this name has died: this one is new"));
}

// ------------------------------------------------------------------------------------------------ cells

void SessionServer::run(NodeOptions options, Fd first_face, Fd listener) {
  const sigset_t signals = signal_set({SIGINT, SIGTERM});
  ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  signals_.reset(::signalfd(-1, &signals, SFD_CLOEXEC));
  listener_ = std::move(listener);
  options.make_driver = [this](std::string_view name, Node&) -> std::unique_ptr<Driver> {
    return attach::is_face_driver(name) ? std::make_unique<FaceDriver>(*this, name) : nullptr;
  };
  options.tell = [this](const std::string& line) {
    if (!is_standing_by_) io_.post([this, line] { say(note_event(line)); });
  };
  auto node = make_node(std::move(options));
  auto session = durable_ ? claim(node, first_face) : nullptr;
  if (durable_ && !session) ::_exit(0);
  if (!durable_ || durable_->cause == SessionClaim::Cause::creation)
    for (const std::string& problem : await_agents(*node).problems) say(note_event("warning: " + problem));
  if (!durable_) session = Session::make(node, session_options());
  io_.post([&] {
    begin(*session);
    if (first_face.is_open()) add_connection(std::move(first_face));
  });
  run_cells(*session);
  if (durable_) {
    // The buffered writes of its fibrils are only committed with a checkpoint.
    session->eval("end", ":stop", [](const Event&) {});
    if (const auto saved = durable_->session->finish_cell(Outcome::ok, std::nullopt); !saved)
      say(note_event("the last writes of this session may be lost: " + saved.error()));
  }
  io_.stop();
  if (durable_) {
    session.reset();
    // If this fails, the agent has it tried again.
    [[maybe_unused]] const auto removed = remove_durable_session(*node, *files_, durable_->ticket);
  }
  if (files_) files_->remove();
  session.reset();
  node.reset();
  send(attach::Goodbye{std::string(session_was_ended)});
}

SessionOptions SessionServer::session_options() {
  SessionOptions options{.interactive = request_.is_interactive, .open_stdin = [this] { return open_input(); }};
  options.name = request_.name;
  options.title = request_.name.empty() ? "attached session" : "session " + request_.name;
  if (request_.is_interactive) options.lost_errors = [this](const Event& event) { say(event); };
  if (request_.hears_between_cells) options.between_cells = options.lost_errors;
  return options;
}

void SessionServer::run_cells(LocalSession& session) {
  const EventSink sink = [this](const Event& event) { say(event); };
  const Outcome resumed = session.catch_up(sink);
  if (durable_ && durable_->session->restored_progress().is_running)
    end_cell(session, durable_->session->restored_progress().number, resumed);
  const auto run = [&](const std::string& cell) { return session.eval("restart", cell, sink); };
  if (const std::string failure = durable_ ? durable_->session->restart_services(run) : ""; !failure.empty())
    io_.post([this, failure] {
      shown_failure_ = failure_ = failure;
      if (!is_running_) set_state("failed");
    });
  for (;;) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return is_ending_ || next_cell_; });
    if (!next_cell_) return;
    NextCell cell = std::move(*next_cell_);
    next_cell_.reset();
    lock.unlock();
    if (cell.eval.cell_id.starts_with(script_id_prefix)) text_log_.add("[running " + printable(cell.eval.name) + "]\n");
    if (cell.options) session.change_face(*cell.options);
    session.prefer_modules(std::move(cell.eval.modules));
    if (durable_) durable_->session->expect_cell(cell.eval.number, std::move(cell.label));
    end_cell(session, cell.eval.number,
             session.eval(cell.eval.name, std::move(cell.eval.source), sink, cell.eval.cell_id));
  }
}

void SessionServer::end_cell(LocalSession& session, std::uint64_t number, Outcome outcome) {
  console_.drain();
  const auto status = session.exit_status();
  if (durable_ && !files_->is_ending())
    if (const auto saved = durable_->session->finish_cell(outcome, status); !saved)
      say(note_event("this cell has not been saved yet: " + saved.error()));
  const attach::CellEnded ended{number, static_cast<std::uint8_t>(outcome), session.place(), status.has_value(),
                                static_cast<std::uint8_t>(status.value_or(0))};
  io_.post([this, ended] { on_cell_ended(ended); });
}

void SessionServer::say(const Event& event) {
  if ((event.kind == Event::Kind::progress || event.kind == Event::Kind::pause) && !log_.is_attached()) return;
  if (event.kind == Event::Kind::done && durable_) return;
  if (durable_ && (event.kind == Event::Kind::error || event.kind == Event::Kind::lost_error))
    io_.post([this, line = first_line_of_error(event.text)] {
      if (failure_.empty()) failure_ = line;
    });
  text_log_.add(event);
  console_.drain_if_lent();
  std::string bytes = attach::encode_event(event);
  if (bytes.size() > session_message_bytes_max / 2) throw std::bad_alloc();
  append(attach::Said{std::move(bytes)});
}

void SessionServer::append(const attach::Entry& entry, bool may_wait) {
  log_.append(codec::encode(entry), may_wait && !io_.is_current());
  if (!is_flush_due_.exchange(true)) io_.post([this] { flush(); });
}

void SessionServer::on(attach::Eval& eval) {
  attach::EvalWithModules cell{std::move(eval)};
  on(cell);
}

void SessionServer::on(attach::EvalWithModules& eval) {
  // A restart may have lost cells that the front end has counted.
  if (is_running_ || (durable_ ? eval.number <= cells_ : eval.number != cells_ + 1)) return;
  cells_ = eval.number;
  is_running_ = true;
  const std::string_view source =
      std::string_view(eval.source).substr(std::min(eval.source.find_first_not_of(" \n"), eval.source.size()));
  info_.cell = printable(source.substr(0, std::min(source.find('\n'), shown_cell_bytes)));
  failure_.clear();
  set_state("running");
  const std::lock_guard lock(mutex_);
  next_cell_ = {std::move(eval), std::exchange(face_options_, std::nullopt), info_.cell};
  changed_.notify_all();
}

void SessionServer::on_cell_ended(const attach::CellEnded& ended) {
  is_running_ = false;
  place_ = ended.place;
  if (durable_) files_->write_services(durable_->session->services());
  append(ended);
  if (ended.exits) exited_at_ = log_.position().end;
  if (ended.outcome == static_cast<std::uint8_t>(Outcome::interrupted)) failure_.clear();
  if (ended.outcome == static_cast<std::uint8_t>(Outcome::failed) && failure_.empty()) failure_ = "the cell has failed";
  ended.exits ? set_state("exited") : set_resting_state();
}

void SessionServer::watch_background() {
  if (durable_) files_->write_services(durable_->session->services());
  if (!is_running_ && info_.state != "exited") set_resting_state();
  io_.after(std::chrono::seconds(1), [this] { watch_background(); });
}

// An error only counts when it is seen twice, because its receiver may be about to take it.
void SessionServer::set_resting_state() {
  const auto before = std::exchange(background_, session_ ? session_->background() : background_);
  if (files_ && files_->is_busy() != background_.has_fibrils) files_->set_busy(background_.has_fibrils);
  shown_failure_ = failure_.empty() && before.unreceived_error == background_.unreceived_error
                       ? first_line_of_error(before.unreceived_error)
                       : failure_;
  if (const char* const state = durable_ && !shown_failure_.empty() ? "failed" : "idle"; state != info_.state)
    set_state(state);
}

void SessionServer::on(attach::Interrupt&) {
  note_ctrl_c();
  interrupt(cells_);
}

// Again and again, for a cell forgets what came before it began.
void SessionServer::interrupt(std::uint64_t cell) {
  if (!is_running_ || cell != cells_) return;
  session_->interrupt();
  io_.after(std::chrono::milliseconds(20), [this, cell] { interrupt(cell); });
}

void SessionServer::end() {
  if (durable_) files_->mark_ending();
  stop_all_jobs(face_ || files_ ? SIGPIPE : SIGHUP);
  ::alarm(session_ends_within_s);
  log_.close();
  interrupt(cells_);
  const std::lock_guard lock(mutex_);
  is_ending_ = true;
  changed_.notify_all();
}

void SessionServer::set_state(std::string state) {
  if (state != info_.state) info_.since_s = std::time(nullptr);
  info_.state = std::move(state);
  SessionInfo shown = info_;
  if (shown.state == "failed") shown.cell += " (" + shown_failure_ + ")";
  if (files_) files_->write_info(shown);
}

// ------------------------------------------------------------------------------------------------ front ends

void SessionServer::begin(LocalSession& session) {
  session_ = &session;
  if (info_.state.empty()) set_state(is_running_ ? "running" : "idle");
  if (files_) watch_background();
  io_.loop().watch(signals_.get(), EPOLLIN, [this](std::uint32_t) {
    signalfd_siginfo signal{};
    if (::read(signals_.get(), &signal, sizeof signal) > 0) on_signal(static_cast<int>(signal.ssi_signo));
  });
  io_.loop().watch(listener_.get(), EPOLLIN, [this](std::uint32_t) {
    if (Fd socket(::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC)); socket.is_open())
      add_connection(std::move(socket));
  });
}

// A machine that shuts down sends SIGTERM, too.
void SessionServer::on_signal(int signal) {
  if (signal == SIGINT) return interrupt(cells_);
  if (durable_ && !files_->is_ending()) return save_and_stop();
  stop_all_jobs(signal);
  end();
}

void SessionServer::add_connection(Fd socket) {
  Connection& connection = connections_.emplace_back();
  FrameStream::Handlers handlers{[this, &connection](std::string_view frame) { on_frame(connection, frame); },
                                 [this, &connection](const std::string&) { close(connection); }};
  connection = std::make_unique<FrameStream>(io_.loop(), std::move(socket), Fd(), session_message_bytes_max,
                                             std::move(handlers));
}

void SessionServer::on_frame(Connection& from, std::string_view frame) {
  auto message = codec::decode<attach::ToSession>(frame);
  if (message && &from == face_) return std::visit([this](auto& body) { on(body); }, *message);
  const auto* attach = message ? std::get_if<attach::Attach>(&*message) : nullptr;
  if (!attach || attach->version != session_protocol_version)
    return close(from, "it was started by m31 " + std::string(build_id()) +
                           ": attach with that build, or run `m31sh sessions --end " + request_.name + "`");
  // The front end has seen a later owner, of which this process has not heard yet. It will try the other members.
  if (durable_ && durable_->ticket.uses_shared_store && attach->resumes && attach->next > log_.position().end)
    return close(from);
  if (attach->resumes && attach->face != face_id_ && !(durable_ && face_id_ == 0))
    return close(from, "another client has attached to it in the meantime");
  welcome(from, *attach);
}

void SessionServer::welcome(Connection& connection, const attach::Attach& attach) {
  if (face_) close(*face_, attach.face == face_id_ ? "" : "it was taken over by " + printable(attach.client));
  face_ = &connection;
  face_id_ = attach.face;
  face_options_ = {.arguments = attach.arguments,
                   .stream_value = std::min(types::StreamValue{attach.stream_value}, types::StreamValue::last)};
  info_.client = printable(attach.client);
  set_state(info_.state);
  log_.attach(attach.next);
  const EventLog::Position at = log_.position();
  if (durable_) send(durable_->greeting);
  send(attach::Welcome{at.next, at.unsent, at.end, cells_, is_running_, info_.cell, place_});
  console_.tell_loan_again();
  flush();
}

void SessionServer::close(Connection& connection, const std::string& why) {
  if (!why.empty()) connection->send(codec::encode(attach::FromSession(attach::Goodbye{why})));
  const bool was_face = &connection == face_;
  connections_.remove_if([&](const Connection& each) { return &each == &connection; });
  if (was_face) face_ = nullptr;
  if (!files_) end();
  if (!was_face) return;
  log_.detach();
  if (durable_) durable_->session->save_soon();  // Nobody could send the running cell again.
  for (auto& [id, call] : calls_) call.is_sent = false;
  info_.client.clear();
  set_state(info_.state);
  lose_input();
}

// The front end of a session that ends waits for that, as for a program of its own.
void SessionServer::on(attach::Detach&) {
  if (!files_ || is_ending_) return end();
  durable_ && durable_->output.has_changes() ? close_face_when_saved() : close(*face_);
}

void SessionServer::send(const attach::FromSession& message) {
  if (face_) (*face_)->send(codec::encode(message));
}

void SessionServer::flush() {
  is_flush_due_ = false;
  if (!face_) return;
  if (attach::Entries taken = log_.take(); !taken.entries.empty()) send(std::move(taken));
  for (auto& [id, open] : calls_)
    if (open.after <= log_.position().next && !std::exchange(open.is_sent, true)) send(open.call);
}

void SessionServer::on(attach::Heard& heard) {
  log_.heard(heard.next);
  heard.next >= exited_at_ ? end() : flush();
}

void SessionServer::on(attach::Query& query) {
  attach::QueryAnswer answer{query.id};
  if (query.kind == attach::Query::Kind::names) {
    answer.texts = session_->names();
  } else if (query.kind == attach::Query::Kind::complete) {
    const assist::Suggestions found = session_->complete(query.text, query.offset);
    answer = {query.id, found.begin, found.end};
    for (const auto& [text, kind, signature, doc] : found.items)
      answer.texts.insert(answer.texts.end(), {text, kind, signature, doc});
  } else if (query.detail_level == attach::Query::problem) {
    if (const auto found = session_->first_problem(query.text))
      answer = {query.id, found->span.begin, found->span.end, {found->message, found->advice}};
  } else if (const auto text = session_->inspect(query.text, query.offset, query.detail_level)) {
    answer.texts = {*text};
  }
  send(answer);
}

void SessionServer::on(attach::DriverReply& reply) {
  const auto open = calls_.extract(reply.id);
  data::Datum value;
  if (!reply.has_failed && !ValueReader(reply.text).read(value)) reply = {0, "an unreadable answer", true};
  if (open)
    open.mapped().answer(reply.has_failed ? std::unexpected(Failure{reply.failure, reply.text})
                                          : Reply(std::move(value)));
}

// --------------------------------------------------------------------------------- the front end's standard input

// Any thread, one at a time.
int SessionServer::open_input() {
  SocketPair sockets = make_socket_pair();
  input_reader_ = std::move(sockets.theirs);
  // A socket that is closed with a byte unread gives its peer an error: input that breaks off must not seem whole.
  write_all(input_reader_.get(), "!");
  io_.post([this, socket = std::move(sockets.ours)]() mutable {
    lose_input();
    input_ = std::move(socket);
    face_ ? send(attach::WantInput{}) : lose_input();
  });
  return input_reader_.get();
}

void SessionServer::lose_input() {
  io_.loop().unwatch(input_.get());
  input_.reset();
  unwritten_input_.clear();
}

void SessionServer::on(attach::Input& input) {
  if (input.is_broken) return lose_input();
  if (input.bytes.empty()) {
    char mark = 0;
    ::recv(input_.get(), &mark, 1, MSG_DONTWAIT);
    return lose_input();
  }
  unwritten_input_ = std::move(input.bytes);
  io_.loop().watch(input_.get(), EPOLLOUT, [this](std::uint32_t) { write_input(); });
}

void SessionServer::write_input() {
  const ssize_t count = ::send(input_.get(), unwritten_input_.data(), unwritten_input_.size(), MSG_DONTWAIT);
  if (count < 0 && errno != EAGAIN) return lose_input();
  if (!unwritten_input_.erase(0, std::max<ssize_t>(count, 0)).empty()) return;
  io_.loop().unwatch(input_.get());
  send(attach::WantInput{});
}

}  // namespace m31::runtime
