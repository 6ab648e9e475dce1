// SessionServer: a session in a process of its own, for one front end at a time. A front end that attaches takes it
// over.
//
// Thread: cells run on the one that calls `run`; all else is done on `io_`.
#pragma once

#include <list>
#include <map>

#include "runtime/base/io/frame_stream.h"
#include "runtime/base/io/io_thread.h"
#include "runtime/sessions/remote/event_log.h"
#include "runtime/sessions/remote/session_claim.h"
#include "runtime/sessions/remote/session_console.h"
#include "runtime/sessions/remote/session_log.h"

namespace m31::runtime {

class SessionServer {
 public:
  SessionServer(SessionRequest request, bool has_died_before);
  // Before `run`, for a durable session.
  void make_durable(SessionTicket ticket, SessionClaim::Cause cause);
  // Until shell.exit was heard of, SIGTERM, or, without a name, the end of its front end.
  void run(NodeOptions options, Fd first_face, Fd listener);

 private:
  class FaceDriver;
  struct NextCell {
    attach::EvalWithModules eval;
    std::optional<SessionOptions> options;  // of a new front end
    std::string label;
  };
  struct OpenDriverCall {
    attach::DriverCall call;
    Answer answer;
    std::uint64_t after = 0;  // the end of the log when it was made
    bool is_sent = false;
  };
  using Connection = std::unique_ptr<FrameStream>;

  SessionOptions session_options();
  void run_cells(LocalSession& session);
  void end_cell(LocalSession& session, std::uint64_t number, Outcome outcome);
  void say(const Event& event);
  void append(const attach::Entry& entry, bool may_wait = true);
  int open_input();

  // ---- session_server_durable.cc
  // Returns null if the process has to exit.
  std::unique_ptr<LocalSession> claim(const std::shared_ptr<Node>& node, Fd& first_face);
  void restore_output(const Checkpoint& checkpoint);
  void restore_progress(const Session& session);
  void show_life();
  void on_session_lost(bool has_ended, const std::string& why);
  void close_face_when_saved();
  void save_and_stop();

  void begin(LocalSession& session);
  void on_signal(int signal);
  void add_connection(Fd socket);
  void on_frame(Connection& from, std::string_view frame);
  void close(Connection& connection, const std::string& why = {});
  void welcome(Connection& connection, const attach::Attach& attach);
  void send(const attach::FromSession& message);
  void flush();
  void set_state(std::string state);
  void watch_background();
  void set_resting_state();
  void interrupt(std::uint64_t cell);
  void write_input();
  void lose_input();
  void on_cell_ended(const attach::CellEnded& ended);
  void end();
  void on(attach::Attach&) {}
  void on(attach::Eval& eval);
  void on(attach::EvalWithModules& eval);
  void on(attach::Interrupt&);
  void on(attach::Detach&);
  void on(attach::Heard& heard);
  void on(attach::Query& query);
  void on(attach::Input& input);
  void on(attach::Keys& keys) { console_.type(keys); }
  void on(attach::DriverReply& reply);

  const SessionRequest request_;
  const std::expected<SessionFiles, std::string> files_;  // none without a name
  IoThread io_;
  EventLog log_;
  SessionLog text_log_{files_ ? files_->log_path() : std::string()};
  std::atomic<bool> is_flush_due_{false};
  SessionConsole console_;

  struct DurablePart {
    SessionTicket ticket;
    SessionClaim::Cause cause;
    SavedOutput output;
    attach::Durable greeting;
    DurableSession* session = nullptr;
  };
  std::unique_ptr<DurablePart> durable_;
  std::atomic<bool> is_standing_by_{false};

  std::mutex mutex_;  // guards:
  std::condition_variable changed_;
  std::optional<NextCell> next_cell_;
  bool is_ending_ = false;

  LocalSession* session_ = nullptr;
  Fd listener_, signals_;
  std::list<Connection> connections_;
  Connection* face_ = nullptr;
  std::uint64_t face_id_ = 0, cells_ = 0, last_call_ = 0;
  std::optional<SessionOptions> face_options_;
  bool is_running_ = false;
  std::string place_;
  std::uint64_t exited_at_ = UINT64_MAX;  // the end of the log after shell.exit
  SessionInfo info_;
  std::string failure_;  // This is the first error that was reported since the last cell began.
  LocalSession::Background background_;
  std::string shown_failure_;
  std::map<std::uint64_t, OpenDriverCall> calls_;
  Fd input_reader_, input_;
  std::string unwritten_input_;
};

}  // namespace m31::runtime
