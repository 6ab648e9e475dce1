// The HTTP side of net.serve: it runs libmicrohttpd in an event loop, passes the requests that the gate admits to the
// session, and keeps the limits on time and on connections.
//
// Thread: that of its loop.
#pragma once

#include <string>
#include <unordered_map>
#include <unordered_set>

#include "runtime/sidecars/serve/connection.h"

struct MHD_Daemon;

namespace m31::runtime::serve {

class HttpServer {
 public:
  static constexpr unsigned connections_max = 1024;
  // Beyond `connections_max`, so many can be accepted in order to refuse them or to close an idle one for them.
  static constexpr unsigned accepted_max = 1200;

  explicit HttpServer(EventLoop& loop);

  // It is called after each turn of the loop, and returns false once the server has stopped.
  bool run();

 private:
  struct Events {
    std::unordered_set<Connection*> readers;
    bool is_asked = false;
  };

  void take(publish::Setup setup);
  void take(publish::Tokens tokens);
  void take(const publish::Certificate& certificate);
  void take(publish::Response response);
  void take(publish::Piece piece);
  void take(publish::Drained asked);
  void take(publish::Stop);
  void tell(const publish::ToSession& message) { outbox_.add(message, session_); }

  std::string start_daemon();
  void note_connection(MHD_Connection* handle, void** context, bool has_started);
  bool handle(Connection& connection, std::string_view method, std::string_view upload);
  bool begin_request(Connection& connection, std::string_view method);
  void end_exchange(Connection& connection, bool is_complete);
  void make_room();
  void tell_drained(bool is_busy);
  void tick();

  EventLoop& loop_;
  FrameStream session_;
  publish::Outbox<publish::ToSession> outbox_;
  publish::Setup setup_;
  MHD_Daemon* daemon_ = nullptr;
  std::uint64_t next_id_ = 0;
  std::unordered_map<MHD_Connection*, Connection> connections_;
  std::unordered_map<std::uint64_t, Connection*> by_id_;
  std::unordered_map<std::uint64_t, Events> events_;
  std::unordered_set<std::uint64_t> asked_;  // the requests whose Drained is due
  std::optional<SteadyTime> stop_by_;
  EventLoop::TimerId next_run_{};
  bool is_polled_ = false, has_responded_ = false;  // in this run of libmicrohttpd
};

}  // namespace m31::runtime::serve
