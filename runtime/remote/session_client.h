// SessionClient: a face's connection to a session at an agent. When the link to one with a name breaks, it attaches
// again and goes on at the entry where it was. It serves the session's calls for the face's input and drivers.
//
// Thread: that of the loop.
#pragma once

#include <map>

#include "runtime/io/io_thread.h"
#include "runtime/remote/session_protocol.h"
#include "runtime/wire/frame_stream.h"
#include "runtime/wire/tunnels.h"

namespace m31::runtime {

class SessionClient {
 public:
  struct Handlers {
    std::function<void(attach::FromSession)> came;  // one Welcome first and one Goodbye last; Entries without a gap
    std::function<void(const std::string&)> note;
  };

  SessionClient(IoThread& io, Node& node, std::string agent, SessionRequest request, const SessionOptions& options,
                Handlers handlers);

  void connect();
  void send(const attach::ToSession& message);  // lost while the link is broken
  void eval(attach::Eval cell);
  void set_in_cell(bool is_in_cell);     // only then is standard input read
  void set_terminal_lent(bool is_lent);  // then what is typed is not for `stdin`
  void interrupt();
  void heard(std::uint64_t next);
  void serve(const attach::DriverCall& call);
  void detach();
  bool reads_terminal() const { return reads_terminal_; }  // any thread

 private:
  void end(const std::string& why);
  void on_frame(std::string_view frame);
  void on_welcome(const attach::Welcome& welcome);
  void on_closed(const TunnelClosing& closing);
  void disconnect();
  void cancel_calls(std::optional<std::uint64_t> fibril);  // nothing: of all
  void watch_input();
  void read_input();

  IoThread& io_;
  Node& node_;
  const std::string agent_;
  std::atomic<bool> reads_terminal_{false};
  SessionRequest request_;
  attach::Attach attach_;
  const int input_fd_;
  const Handlers handlers_;
  std::unique_ptr<FrameStream> stream_;
  bool is_attached_ = false, is_leaving_ = false, has_ended_ = false, is_in_cell_ = false, wants_input_ = false;
  bool is_terminal_lent_ = false;
  std::uint64_t heard_ = 0;
  attach::Eval cell_;
  struct ServedCall {
    Driver* driver;
    std::uint64_t fibril;
  };
  std::map<std::uint64_t, ServedCall> calls_;
};

}  // namespace m31::runtime
