// FdTransport: connections that the system authenticates: Unix sockets of one user, and the pipes of launchers.
#pragma once

#include <map>
#include <memory>

#include "runtime/base/io/frame_stream.h"
#include "runtime/cluster/launchers/launcher.h"
#include "runtime/cluster/wire/transport.h"
#include "runtime/cluster/wire/tunnels.h"

namespace m31::runtime {

class FdTransport final : public Transport {
 public:
  // `last_id` is shared with the other transports of the same Events.
  FdTransport(EventLoop& loop, Events& events, ConnectionId& last_id)
      : loop_(loop), events_(events), last_id_(last_id), launchers_(loop) {}

  void accept_from(const Fd& listener);                   // It outlives the loop's run. Unwatch it before it is closed.
  void adopt(Fd in, Fd out, std::string_view peer = {});  // as a connection that somebody dialled
  bool empty() const { return connections_.empty(); }

  ConnectionId dial(const Address& to) override;
  void send(ConnectionId id, std::string_view frame) override;
  void close(ConnectionId id) override;

  std::function<TunnelEnd(const Address&)> open_relay;

 private:
  struct Connection {
    std::unique_ptr<Launcher> launcher;
    std::shared_future<TunnelClosing> relay_closing;
    std::unique_ptr<FrameStream> stream;
  };
  void connect(ConnectionId id, const Address& to);
  void open(ConnectionId id, Fd in, Fd out, std::string_view peer = {});
  void fail(ConnectionId id, const std::string& why);

  EventLoop& loop_;
  Events& events_;
  ConnectionId& last_id_;
  Launcher::Shared launchers_;
  std::map<ConnectionId, Connection> connections_;
};

}  // namespace m31::runtime
