#include "runtime/cluster/wire/fd_transport.h"

#include <sys/epoll.h>
#include <sys/socket.h>

#include "runtime/base/io/local_sockets.h"

namespace m31::runtime {

void FdTransport::accept_from(const Fd& listener) {
  loop_.watch(listener.get(), EPOLLIN, [this, &listener](std::uint32_t) {
    if (Fd socket(::accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC)); socket.is_open())
      return adopt(std::move(socket), {});
    // Out of descriptors, it would be told of the same connection again at once.
    loop_.unwatch(listener.get());
    loop_.add_timer(deadline_after(std::chrono::milliseconds(100)), [this, &listener] { accept_from(listener); });
  });
}

void FdTransport::adopt(Fd in, Fd out, std::string_view peer) { open(++last_id_, std::move(in), std::move(out), peer); }

ConnectionId FdTransport::dial(const Address& to) {
  const ConnectionId id = ++last_id_;
  connections_.try_emplace(id);
  loop_.post([this, id, to] {
    if (connections_.contains(id)) connect(id, to);
  });
  return id;
}

void FdTransport::connect(ConnectionId id, const Address& to) {
  const auto connected = [this, id](std::expected<Fd, std::string>&& socket) {
    socket ? open(id, std::move(*socket), {}) : fail(id, socket.error());
  };
  if (to.kind == Address::Kind::local) return connected(connect_locally(to.host));
  if (to.kind == Address::Kind::relay) {
    TunnelEnd end = open_relay(to);
    connections_[id].relay_closing = end.closing;
    return end.socket.is_open() ? connected(std::move(end.socket)) : fail(id, end.closing.get().text);
  }
  const auto waits = [this, id](const std::string& why) { events_.waits(id, why); };
  auto& launcher = connections_[id].launcher;
  launcher = std::make_unique<Launcher>(launchers_, to, Launcher::Handlers{connected, waits});
  if (const auto started = launcher->start(); !started) fail(id, started.error());
}

void FdTransport::open(ConnectionId id, Fd in, Fd out, std::string_view peer) {
  Connection& connection = connections_[id];
  FrameStream::Handlers handlers;
  handlers.came = [this, id](std::string_view frame) { events_.came(id, frame); };
  handlers.ended = [this, id, launcher = connection.launcher.get(),
                    relay = connection.relay_closing](const std::string& why) {
    if (const std::string said = relay.valid() ? closing_or(relay, why).text : ""; !said.empty()) return fail(id, said);
    const std::string said = launcher ? launcher->last_error_line() : "";
    fail(id, said.empty() ? why : why + "; the last message was: " + said);
  };
  connection.stream =
      std::make_unique<FrameStream>(loop_, std::move(in), std::move(out), frame_bytes_max, std::move(handlers));
  events_.opened(id, peer);
}

void FdTransport::fail(ConnectionId id, const std::string& why) {
  connections_.erase(id);
  events_.closed(id, why);
}

void FdTransport::close(ConnectionId id) {
  const auto found = connections_.find(id);
  if (found == connections_.end()) return;
  // The loop may have delivered the agent's last frame before the message in which Slurm explains the end of its job.
  if (const Connection& connection = found->second; connection.stream && connection.launcher)
    connection.launcher->read_errors();
  connections_.erase(id);
}

void FdTransport::send(ConnectionId id, std::string_view frame) {
  if (const auto found = connections_.find(id); found != connections_.end() && found->second.stream)
    found->second.stream->send(frame);
}

}  // namespace m31::runtime
