// SessionClient: a front end's connection to a session at an agent. When the link to one with a name breaks, it
// attaches again and goes on at the entry where it was, also if the session has been restarted or has moved. It serves
// the session's calls for the front end's input and drivers.
//
// Thread: that of the loop.
#pragma once

#include <map>

#include "runtime/base/io/frame_stream.h"
#include "runtime/base/io/io_thread.h"
#include "runtime/cluster/wire/tunnels.h"
#include "runtime/sessions/remote/session_protocol.h"
#include "runtime/sessions/remote/session_search.h"

namespace m31::runtime {

class SessionClient {
 public:
  struct Handlers {
    std::function<void(attach::FromSession)> came;  // one Welcome first and one Goodbye last; Entries in order
    std::function<void(const std::string&)> note;
    std::function<void(const std::string& agent)> attached;
    std::function<void(std::uint64_t last)> lost_cells;  // A restart has lost the cells up to this one.
  };

  SessionClient(IoThread& io, Node& node, std::string agent, SessionRequest request, const SessionOptions& options,
                Handlers handlers);

  void connect();
  void send(const attach::ToSession& message);  // lost while the link is broken
  void eval(attach::EvalWithModules cell);
  void set_in_cell(bool is_in_cell);     // only then is standard input read
  void set_terminal_lent(bool is_lent);  // then what is typed is not for `stdin`
  void interrupt();
  void heard(std::uint64_t next);
  void serve(const attach::DriverCall& call);
  void detach();
  void add_keeper(const std::string& agent) { search_.add(agent); }  // It may adopt the session.
  bool reads_terminal() const { return reads_terminal_; }            // any thread

 private:
  void send_cell();
  void end(const std::string& why);
  void on_frame(std::string_view frame);
  void on_welcome(const attach::Welcome& welcome);
  void on_durable(attach::Durable durable);
  void on_elsewhere(const attach::Elsewhere& elsewhere);
  void on_entries(attach::Entries entries);
  void connect_again(const std::string& owner, std::chrono::milliseconds delay);
  bool is_ready(const std::string& agent);
  std::string why_out_of_reach();
  void watch_silence();
  void on_closed(const TunnelClosing& closing);
  void disconnect();
  void cancel_calls(std::optional<std::uint64_t> fibril);  // nothing: of all
  void watch_input();
  void read_input();

  IoThread& io_;
  Node& node_;
  SessionSearch search_;
  std::atomic<bool> reads_terminal_{false};
  SessionRequest request_;
  attach::Attach attach_;
  const int input_fd_;
  const Handlers handlers_;
  std::unique_ptr<FrameStream> stream_;
  bool is_attached_ = false, is_leaving_ = false, has_ended_ = false, is_in_cell_ = false, wants_input_ = false;
  bool is_terminal_lent_ = false;
  bool is_durable_ = false, watches_silence_ = false, is_new_epoch_ = false;
  unsigned silent_seconds_ = 0, first_attempts_ = 0;
  std::size_t held_bytes_ = 0;
  EntryOrigins origins_;
  std::uint64_t next_origin_ = 0;  // All entries with lower origins have been received.
  std::uint64_t new_from_ = 0;     // The entries before this one were received in an earlier epoch.
  std::uint64_t gives_up_ns_ = 0, upgraded_ns_ = 0;
  std::string last_owner_;
  std::string last_reason_;
  std::uint64_t heard_ = 0, last_cell_ = 0;
  attach::EvalWithModules cell_;
  struct ServedCall {
    Driver* driver;
    std::uint64_t fibril;
  };
  std::map<std::uint64_t, ServedCall> calls_;
};

}  // namespace m31::runtime
