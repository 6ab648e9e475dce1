#include "runtime/execution/depots/agent/port.h"

#include <sys/epoll.h>

#include <array>

#include "runtime/cluster/wire/host_names.h"

namespace m31::runtime::depot {

std::unique_ptr<Port> Port::open(const KeyPair& keys, std::function<void(Fd)> accepted) {
  auto context = make_zmq_context();
  if (!context) return nullptr;
  std::unique_ptr<Port> port(new Port(std::move(*context), keys, std::move(accepted)));
  const auto number = port->transport_.listen(
      {.kind = Address::Kind::curve, .host = needs_ipv6("") ? "[::]" : "0.0.0.0", .port = 0},
      [own = keys.public_key](const Key& key) { return key == own; }, [](std::string_view, const std::string&) {});
  if (!number) return nullptr;
  port->address_ = reachable_host() + ":" + std::to_string(*number);
  return port;
}

Fd Port::dial(std::string_view address, std::chrono::milliseconds patience) {
  std::optional<Address> to = address.contains(':') ? parse_host_and_port(address) : std::nullopt;
  SocketPair sockets = make_socket_pair();
  if (!to || !sockets.ours.is_open()) return {};
  to->key = key_;
  loop_.post([this, patience, to = std::move(*to), socket = std::move(sockets.ours)]() mutable {
    const ConnectionId id = transport_.dial(to);
    sockets_[id] = std::move(socket);
    unanswered_.insert(id);
    loop_.add_timer(std::chrono::steady_clock::now() + patience, [this, id] {
      if (unanswered_.erase(id) > 0 && sockets_.contains(id)) closed(id, {});
    });
  });
  return std::move(sockets.theirs);
}

void Port::opened(ConnectionId id, std::string_view) {
  unanswered_.erase(id);
  if (!sockets_.contains(id)) {
    SocketPair sockets = make_socket_pair();
    if (!sockets.ours.is_open()) return transport_.close(id);
    sockets_[id] = std::move(sockets.ours);
    accepted_(std::move(sockets.theirs));
  }
  loop_.watch(sockets_[id].get(), EPOLLIN, [this, id](std::uint32_t) { pass_on(id); });
}

void Port::pass_on(ConnectionId id) {
  std::array<char, part_bytes_max> bytes;
  const ssize_t count = ::read(sockets_.at(id).get(), bytes.data(), bytes.size());
  count > 0 ? transport_.send(id, {bytes.data(), static_cast<std::size_t>(count)}) : closed(id, {});
}

// This does not wait for long, because a connection has one question at a time, and a thread is reading its answer.
void Port::came(ConnectionId id, std::string_view frame) {
  if (sockets_.contains(id) && !write_all(sockets_[id].get(), frame)) closed(id, {});
}

void Port::closed(ConnectionId id, std::string_view) {
  transport_.close(id);
  if (const auto socket = sockets_.extract(id)) loop_.unwatch(socket.mapped().get());
}

}  // namespace m31::runtime::depot
