// ZmqTransport: TCP with CURVE, which encrypts and tells both sides who the other is.
//
// Who dials has one DEALER for each connection, which never reconnects: one that does loses and reorders messages. Who
// listens has one ROUTER, and a ZAP handler, without which CURVE admits every key. A ROUTER cannot close a connection,
// so it sends an empty frame that asks the DEALER to.
#pragma once

#include <map>
#include <memory>
#include <set>

#include "runtime/cluster/wire/transport.h"
#include "runtime/cluster/wire/zmq_socket.h"

namespace m31::runtime {

inline constexpr std::string_view unknown_key = "it does not know this key";  // how that error begins

class ZmqTransport final : public Transport {
 public:
  ZmqTransport(EventLoop& loop, Events& events, ConnectionId& last_id, ZmqContext context, const KeyPair& keys)
      : loop_(loop), events_(events), last_id_(last_id), context_(std::move(context)), keys_(keys) {}

  // Gives the port, which is chosen where `at` has 0.
  std::expected<std::uint16_t, std::string> listen(const Address& at, std::function<bool(const Key&)> admits, Log log);
  // Closes all that was accepted, and so frees what libzmq holds for it.
  void restart_listener(const Address& at);

  ConnectionId dial(const Address& to) override;
  void send(ConnectionId id, std::string_view frame) override;
  void close(ConnectionId id) override;

 private:
  std::expected<std::uint16_t, std::string> bind_router();
  void bind_router_later();
  void authenticate(const ZmqMessage& request);
  void on_routed(const ZmqMessage& message);
  enum class Try : std::uint8_t { ipv4_first, ipv6_early, ipv6_last, ipv4_last };
  void connect(ConnectionId id, const Address& to, Try which);
  void on_dealer_event(ConnectionId id, int event);
  void fail(ConnectionId id, std::string_view why);

  EventLoop& loop_;
  Events& events_;
  ConnectionId& last_id_;
  const ZmqContext context_;
  const KeyPair keys_;
  std::map<ConnectionId, ZmqSocket> dealers_;

  Address listens_at_;
  std::function<bool(const Key&)> admits_;
  Log log_;
  std::unique_ptr<ZmqSocket> zap_, router_;
  std::map<ConnectionId, std::string> routing_ids_;
  std::map<std::string, ConnectionId> routed_;
  std::set<int> heard_fds_;  // of connections that brought a frame; for the log only
};

}  // namespace m31::runtime
