// Network: the transports of a process as one, chosen by the kind of an address.
#pragma once

#include <memory>

#include "runtime/cluster/wire/fd_transport.h"
#include "runtime/cluster/wire/zmq_transport.h"

namespace m31::runtime {

class Network final : public Transport {
 public:
  Network(EventLoop& loop, Events& events) : loop_(loop), events_(events), fds_(loop, events, last_id_) {}

  std::expected<void, std::string> enable_curve(const KeyPair& keys) {
    auto context = make_zmq_context();
    if (!context) return std::unexpected(context.error());
    curve_ = std::make_unique<ZmqTransport>(loop_, events_, last_id_, std::move(*context), keys);
    return {};
  }
  ZmqTransport* curve() { return curve_.get(); }  // null until it is enabled
  FdTransport& fds() { return fds_; }

  ConnectionId dial(const Address& to) override {
    return to.kind == Address::Kind::curve ? curve_->dial(to) : fds_.dial(to);
  }
  void send(ConnectionId id, std::string_view frame) override {
    fds_.send(id, frame);
    if (curve_) curve_->send(id, frame);
  }
  void close(ConnectionId id) override {
    fds_.close(id);
    if (curve_) curve_->close(id);
  }

 private:
  EventLoop& loop_;
  Events& events_;
  ConnectionId last_id_ = 0;
  FdTransport fds_;
  std::unique_ptr<ZmqTransport> curve_;
};

}  // namespace m31::runtime
