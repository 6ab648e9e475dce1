// Port: how depots reach each other if their agents cannot. It listens with CURVE for as long as its process lives. All
// ports of an exchange have one key, which the shell has made for it, and admit no other. Each connection appears as a
// local socket, as a tunnel does.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>

#include "runtime/base/io/fd.h"
#include "runtime/cluster/wire/zmq_transport.h"

namespace m31::runtime::depot {

class Port final : private Transport::Events {
 public:
  // Returns null if ZeroMQ is missing, or no port can be opened.
  static std::unique_ptr<Port> open(const KeyPair& keys, std::function<void(Fd)> accepted);
  void run() {
    loop_.run_until([] { return false; });
  }

  // These may be called on any thread.
  const std::string& address() const { return address_; }
  Fd dial(std::string_view address, std::chrono::milliseconds patience);  // The socket ends if nobody answers by then.

 private:
  Port(ZmqContext context, const KeyPair& keys, std::function<void(Fd)> accepted)
      : key_(keys.public_key),
        accepted_(std::move(accepted)),
        transport_(loop_, *this, last_id_, std::move(context), keys) {}
  void opened(ConnectionId id, std::string_view peer) override;
  void came(ConnectionId id, std::string_view frame) override;
  void closed(ConnectionId id, std::string_view why) override;
  void pass_on(ConnectionId id);

  const Key key_;
  const std::function<void(Fd)> accepted_;
  EventLoop loop_;
  ConnectionId last_id_ = 0;
  ZmqTransport transport_;
  std::map<ConnectionId, Fd> sockets_;
  std::set<ConnectionId> unanswered_;
  std::string address_;
};

}  // namespace m31::runtime::depot
