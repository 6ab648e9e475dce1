// Tunnels: byte streams over one Link, as the channels of SSH (RFC 4254). Either side opens one to a service of the
// other. Each end is a socket, so what speaks through a tunnel knows nothing of the network. Each direction has a
// window of its own: a reader that stalls holds up no other tunnel.
//
// Thread: that of the loop, or one that holds its mutex.
#pragma once

#include <expected>
#include <future>
#include <map>
#include <variant>

#include "runtime/base/io/event_loop.h"
#include "runtime/base/io/fd.h"
#include "runtime/cluster/wire/multiplexer.h"

namespace m31::runtime {

// What an agent serves; agent/services.cc has their arguments.
enum class Service : std::uint8_t {
  invite,
  join,
  log,
  relay,
  relayed,
  call,
  attach,
  sessions,
  end_session,
  map,
  store,
  replica,
  top,
  keep_session,
  kept_sessions,
  depot,
  parcels,
  questions,
  forward,
  session_log,
  last = session_log
};

// This is the argument of Service::forward. Without a member, the answer lists the members that can be named.
struct Forwarded {
  std::string member;
  Service service = Service::sessions;
  std::string argument{};
  auto fields() { return std::tie(member, service, argument); }
};

struct TunnelClosing {
  enum class Kind : std::uint8_t { done, refused, lost, last = lost } kind = Kind::done;
  std::string text;  // the answer of the service, or why not
  auto fields() { return std::tie(kind, text); }
};

struct TunnelEnd {
  Fd socket;
  std::shared_future<TunnelClosing> closing;  // ready before the socket ends
  std::uint64_t id = 0;
  // If this is set, it tries to send a few bytes without waking the thread that reads the socket. It returns false if
  // they have to be written to the socket instead.
  std::function<bool(std::string_view)> send_now;

  static TunnelEnd refused(std::string why);
};

// How it was closed, fit to be shown; if it is still open, as lost for this reason.
TunnelClosing closing_or(const std::shared_future<TunnelClosing>& closing, const std::string& why);

class Tunnels final : public Multiplexer {
 public:
  using Served = std::expected<std::variant<Fd, std::string>, std::string>;  // a stream, an answer, or a refusal
  struct Handlers {                                                          // none may destroy the Tunnels
    std::function<Served(Service, const std::string& argument)> serve;
    std::function<bool(std::string_view notice)> noticed;  // false: it is malformed
  };

  Tunnels(EventLoop& loop, bool has_dialled, Send send, Handlers handlers)
      : loop_(loop), send_(std::move(send)), handlers_(std::move(handlers)), last_id_(has_dialled) {}
  ~Tunnels() override { abort("the connection was closed"); }

  TunnelEnd open(Service service, std::string_view argument);
  // This tunnel carries the bytes of a socket that exists already.
  std::shared_future<TunnelClosing> open(Service service, std::string_view argument, Fd socket);
  bool send_now(std::uint64_t id, std::string_view bytes);
  void notify(std::string_view notice);  // a message that belongs to no tunnel

  bool handle(std::string_view message) override;
  void abort(std::string_view why) override;
  bool empty() const override { return tunnels_.empty(); }
  std::size_t held_bytes() const override;

 private:
  static constexpr std::size_t window_bytes = std::size_t{1} << 20;
  struct Tunnel {
    Fd socket;
    std::promise<TunnelClosing> closing;
    bool is_closed = false;  // by the other side; what it has sent is still written
    std::string unwritten;
    std::size_t credit_bytes = window_bytes, uncredited_bytes = 0;
    std::uint32_t watched = 0;
  };
  struct Notice;
  struct Open;
  struct Data;
  struct Credit;
  struct Close;
  struct Message;

  bool on(const Notice& notice);
  bool on(const Open& open);
  bool on(const Data& data);
  bool on(const Credit& credit);
  bool on(const Close& close);
  void say(const Message& message);
  Tunnel* find_open(std::uint64_t id);
  void read(std::uint64_t id, Tunnel& tunnel);
  void write(std::uint64_t id, Tunnel& tunnel);
  void update(std::uint64_t id, Tunnel& tunnel);  // watches it, or erases it

  EventLoop& loop_;
  const Send send_;
  const Handlers handlers_;
  std::uint64_t last_id_;  // odd at the side that has dialled
  std::map<std::uint64_t, Tunnel> tunnels_;
};

}  // namespace m31::runtime
