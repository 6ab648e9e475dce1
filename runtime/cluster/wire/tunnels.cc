#include "runtime/cluster/wire/tunnels.h"

#include <sys/epoll.h>
#include <sys/ioctl.h>

#include <array>
#include <utility>

#include "kernel/data/codec.h"
#include "runtime/cluster/wire/transport.h"

namespace m31::runtime {

namespace {
constexpr std::size_t tunnels_max = 256, tunnel_message_bytes_max = std::size_t{4} << 20;
constexpr std::size_t data_bytes_max = part_bytes_max - 32;
}  // namespace

struct Tunnels::Notice {
  std::string_view bytes;
  auto fields() { return std::tie(bytes); }
};
struct Tunnels::Open {
  std::uint64_t id = 0;
  std::uint64_t service = 0;  // This is not a Service, because a newer build may know more of them.
  std::string_view argument;
  auto fields() { return std::tie(id, service, argument); }
};
struct Tunnels::Data {
  std::uint64_t id = 0;
  std::string_view bytes;
  auto fields() { return std::tie(id, bytes); }
};
struct Tunnels::Credit {
  std::uint64_t id = 0, bytes = 0;
  auto fields() { return std::tie(id, bytes); }
};
struct Tunnels::Close {
  std::uint64_t id = 0;
  TunnelClosing closing;
  auto fields() { return std::tie(id, closing); }
};
struct Tunnels::Message {
  std::variant<Notice, Open, Data, Credit, Close> body;
  auto fields() { return std::tie(body); }
};

TunnelEnd TunnelEnd::refused(std::string why) {
  std::promise<TunnelClosing> closing;
  closing.set_value({TunnelClosing::Kind::refused, std::move(why)});
  return {Fd(), closing.get_future()};
}

TunnelClosing closing_or(const std::shared_future<TunnelClosing>& closing, const std::string& why) {
  if (closing.wait_for(std::chrono::seconds(0)) != std::future_status::ready) return {TunnelClosing::Kind::lost, why};
  return {closing.get().kind, printable(closing.get().text)};
}

TunnelEnd Tunnels::open(Service service, std::string_view argument) {
  SocketPair sockets = make_socket_pair();
  if (!sockets.ours.is_open()) return TunnelEnd::refused(system_message(errno));
  std::shared_future<TunnelClosing> closing = open(service, argument, std::move(sockets.ours));
  return {std::move(sockets.theirs), std::move(closing), last_id_};
}

std::shared_future<TunnelClosing> Tunnels::open(Service service, std::string_view argument, Fd socket) {
  Tunnel& tunnel = tunnels_[last_id_ += 2];
  tunnel.socket = std::move(socket);
  say({Open{last_id_, std::to_underlying(service), argument}});
  update(last_id_, tunnel);
  return tunnel.closing.get_future();
}

// The bytes must not overtake those that wait in the socket.
bool Tunnels::send_now(std::uint64_t id, std::string_view bytes) {
  Tunnel* const tunnel = find_open(id);
  int waiting = 0;
  if (!tunnel || bytes.size() > data_bytes_max || bytes.size() >= tunnel->credit_bytes ||
      ::ioctl(tunnel->socket.get(), FIONREAD, &waiting) != 0 || waiting > 0)
    return false;
  tunnel->credit_bytes -= bytes.size();
  say({Data{id, bytes}});
  return true;
}

void Tunnels::notify(std::string_view notice) { say({Notice{notice}}); }

void Tunnels::say(const Message& message) {
  std::string bytes(1, tag);
  codec::write(message, bytes);
  send_(bytes);
}

bool Tunnels::handle(std::string_view bytes) {
  if (bytes.size() > tunnel_message_bytes_max) return false;
  const auto message = codec::decode<Message>(bytes.substr(1));
  return message && std::visit([this](const auto& body) { return on(body); }, message->body);
}

void Tunnels::abort(std::string_view why) {
  for (auto& [id, tunnel] : std::exchange(tunnels_, {})) {
    if (!tunnel.is_closed) tunnel.closing.set_value({TunnelClosing::Kind::lost, std::string(why)});
    loop_.unwatch(tunnel.socket.get());
  }
}

std::size_t Tunnels::held_bytes() const {
  std::size_t bytes = 0;
  for (const auto& [id, tunnel] : tunnels_) bytes += tunnel.unwritten.capacity();
  return bytes;
}

// A message for one that is closed has crossed its Close.
Tunnels::Tunnel* Tunnels::find_open(std::uint64_t id) {
  const auto found = tunnels_.find(id);
  return found == tunnels_.end() || found->second.is_closed ? nullptr : &found->second;
}

bool Tunnels::on(const Notice& notice) { return handlers_.noticed(notice.bytes); }

bool Tunnels::on(const Open& open) {
  if (open.id % 2 == last_id_ % 2 || tunnels_.contains(open.id)) return false;
  Served served = std::unexpected("too many calls are open on this connection");
  if (open.service > std::to_underlying(Service::last))
    served = std::unexpected("the other node does not know service " + std::to_string(open.service) +
                             ": upgrade m31 there, and restart `m31d`");
  else if (tunnels_.size() < tunnels_max)
    served = handlers_.serve(static_cast<Service>(open.service), std::string(open.argument));
  if (!served) {
    say({Close{open.id, {TunnelClosing::Kind::refused, served.error()}}});
  } else if (auto* answer = std::get_if<std::string>(&*served)) {
    say({Close{open.id, {TunnelClosing::Kind::done, std::move(*answer)}}});
  } else {
    tunnels_[open.id].socket = std::get<Fd>(std::move(*served));
    update(open.id, tunnels_[open.id]);
  }
  return true;
}

bool Tunnels::on(const Data& data) {
  Tunnel* tunnel = find_open(data.id);
  if (!tunnel) return true;
  if (tunnel->unwritten.size() + data.bytes.size() > window_bytes) return false;
  tunnel->unwritten += data.bytes;
  write(data.id, *tunnel);
  update(data.id, *tunnel);
  return true;
}

bool Tunnels::on(const Credit& credit) {
  Tunnel* tunnel = find_open(credit.id);
  if (!tunnel) return true;
  if (credit.bytes > window_bytes - tunnel->credit_bytes) return false;
  tunnel->credit_bytes += credit.bytes;
  update(credit.id, *tunnel);
  return true;
}

bool Tunnels::on(const Close& close) {
  if (Tunnel* tunnel = find_open(close.id)) {
    tunnel->is_closed = true;
    tunnel->closing.set_value(close.closing);
    ::shutdown(tunnel->socket.get(), SHUT_RD);  // or a writer could wait for ever
    update(close.id, *tunnel);
  }
  return true;
}

void Tunnels::read(std::uint64_t id, Tunnel& tunnel) {
  std::array<char, data_bytes_max> bytes;
  const ssize_t count =
      ::recv(tunnel.socket.get(), bytes.data(), std::min(bytes.size(), tunnel.credit_bytes), MSG_DONTWAIT);
  if (count > 0) {
    tunnel.credit_bytes -= static_cast<std::size_t>(count);
    say({Data{id, {bytes.data(), static_cast<std::size_t>(count)}}});
  } else if (count == 0 || (errno != EAGAIN && errno != EINTR)) {
    say({Close{id}});
    tunnel.is_closed = true;
    tunnel.closing.set_value({});
    tunnel.unwritten.clear();
  }
}

void Tunnels::write(std::uint64_t id, Tunnel& tunnel) {
  const ssize_t count =
      ::send(tunnel.socket.get(), tunnel.unwritten.data(), tunnel.unwritten.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  if (count < 0 && (errno == EAGAIN || errno == EINTR)) return;
  const std::size_t done = count < 0 ? tunnel.unwritten.size() : static_cast<std::size_t>(count);  // nobody reads
  tunnel.unwritten.erase(0, done);
  tunnel.uncredited_bytes += done;
  if (tunnel.uncredited_bytes >= window_bytes / 4) say({Credit{id, std::exchange(tunnel.uncredited_bytes, 0)}});
}

void Tunnels::update(std::uint64_t id, Tunnel& tunnel) {
  std::uint32_t wanted = 0;
  if (!tunnel.is_closed && tunnel.credit_bytes > 0) wanted |= EPOLLIN;
  if (!tunnel.unwritten.empty()) wanted |= EPOLLOUT;
  const bool has_changed = std::exchange(tunnel.watched, wanted) != wanted;
  if (wanted == 0) {
    loop_.unwatch(tunnel.socket.get());
    if (tunnel.is_closed) tunnels_.erase(id);
  } else if (has_changed) {
    loop_.watch(tunnel.socket.get(), wanted, [this, id, &tunnel](std::uint32_t) {
      if (tunnel.watched & EPOLLOUT) write(id, tunnel);
      if (tunnel.watched & EPOLLIN) read(id, tunnel);
      update(id, tunnel);
    });
  }
}

}  // namespace m31::runtime
