// One connection of a client, and the request that it is at. While the session has the request, or has no more of the
// response yet, the connection is suspended, so that libmicrohttpd does not poll it.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "runtime/base/io/event_loop.h"
#include "runtime/sidecars/serve/gate.h"

struct MHD_Connection;

namespace m31::runtime::serve {

class Connection {
 public:
  using Bytes = std::shared_ptr<const std::string>;  // The readers of an event share it.

  explicit Connection(MHD_Connection* handle);

  struct Exchange {
    enum class State : std::uint8_t { reading_head, reading_body, waiting, responding } state = State::reading_head;
    SteadyTime since = std::chrono::steady_clock::now();  // of the state, or of the last piece
    std::string target;
    Admission admission;
    bool knows_chunks = true;  // A client of HTTP/1.0 does not.
    std::size_t body_bytes = 0;
    std::uint64_t id = 0, source = 0;  // 0: the session does not know it, and it reads no events
    bool is_events = false, is_head = false;
    publish::Piece::End end = publish::Piece::End::no;

    bool is_reading() const { return state <= State::reading_body; }
  };
  Exchange exchange;

  RequestHead head(std::string_view method) const;
  void end_exchange();

  // Inside libmicrohttpd's handler only. It returns false if the connection has to be closed.
  bool respond(publish::Response response);
  void add(Bytes piece, publish::Piece::End end);
  bool is_drained() const { return pieces_.empty(); }
  bool lags() const;
  bool take_progress() { return std::exchange(has_progressed_, false); }

  void suspend();
  void resume();
  void drop();
  bool is_suspended() const { return is_suspended_; }
  bool is_dropped() const { return is_dropped_; }
  int socket() const { return socket_; }

 private:
  void set_resets(bool resets);
  ssize_t read_pieces(char* to, std::size_t room);

  MHD_Connection* const handle_;
  const int socket_;
  std::deque<Bytes> pieces_;
  std::size_t offset_ = 0, unsent_bytes_ = 0;  // `offset_` is in the first piece
  bool is_suspended_ = false, is_dropped_ = false, has_progressed_ = false;
  bool resets_ = false;  // Closing the socket resets the connection.
};

}  // namespace m31::runtime::serve
