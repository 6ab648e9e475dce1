// Prints how many MB a second pass through a bare tunnel: the product's Tunnels, Link and encrypted transport, between
// two processes on loopback that do nothing else with the bytes.
#include <sys/wait.h>

#include <chrono>
#include <cstdio>
#include <thread>

#include "runtime/base/concurrency/event_count.h"
#include "runtime/cluster/constellation/key_files.h"
#include "runtime/cluster/wire/link.h"
#include "runtime/cluster/wire/network.h"
#include "runtime/cluster/wire/tunnels.h"

namespace {

using namespace m31::runtime;
constexpr std::size_t piece_bytes = std::size_t{1} << 20, piece_count = 500;

// Reads all the pieces, and answers with one byte.
void drain(const Fd& socket) {
  std::string piece(piece_bytes, '\0');
  for (std::size_t left = piece_bytes * piece_count; left > 0;) {
    const ssize_t count = ::read(socket.get(), piece.data(), piece.size());
    if (count <= 0) ::_exit(1);
    left -= static_cast<std::size_t>(count);
  }
  write_all(socket.get(), ".");
}

[[noreturn]] void fill(const Fd& socket) {
  const auto began = std::chrono::steady_clock::now();
  std::string piece(piece_bytes, 'x');
  for (std::size_t i = 0; i < piece_count; ++i) write_all(socket.get(), piece);
  if (::read(socket.get(), piece.data(), 1) != 1) ::_exit(1);
  const std::chrono::duration<double, std::micro> took = std::chrono::steady_clock::now() - began;
  ::dprintf(STDOUT_FILENO, "%.1f\n", static_cast<double>(piece_bytes * piece_count) / took.count());
  ::_exit(0);
}

class Side final : public Transport::Events {
 public:
  Side(const KeyPair& keys, bool dials)
      : link_(dials ? 1 : 2, "side", {}),
        tunnels_(loop_, dials, [this](std::string_view message) { send(message); }, {serve, nullptr}),
        dials_(dials) {
    network_.enable_curve(keys).value();
  }
  Network& network() { return network_; }
  void run() {
    loop_.run_until([] { return false; });
  }

 private:
  static Tunnels::Served serve(Service, const std::string&) {
    SocketPair sockets = make_socket_pair();
    std::thread(drain, std::move(sockets.ours)).detach();
    return std::move(sockets.theirs);
  }
  void send(std::string_view message) {
    link_.send(message);
    flush();
  }
  void flush() {
    while (const auto frame = link_.next_frame(monotonic_ns())) network_.send(connection_, *frame);
  }
  void opened(ConnectionId id, std::string_view) override {
    connection_ = id;
    link_.opened(monotonic_ns());
    flush();
    if (dials_) std::thread(fill, tunnels_.open(Service::store, "").socket).detach();
  }
  void came(ConnectionId, std::string_view frame) override {
    if (!link_.came(frame, monotonic_ns())) ::_exit(1);
    while (const auto message = link_.next_message()) tunnels_.handle(*message);
    flush();
  }
  void closed(ConnectionId, std::string_view) override { ::_exit(1); }

  EventLoop loop_;
  Network network_{loop_, *this};
  Link link_;
  Tunnels tunnels_;
  const bool dials_;
  ConnectionId connection_ = 0;
};

[[noreturn]] void send_to(Address server, const Fd& port) {
  if (::read(port.get(), &server.port, sizeof server.port) != sizeof server.port) ::_exit(1);
  Side side(key_pair_of(Key{2, 2}), true);
  side.network().dial(server);
  side.run();
  ::_exit(1);
}

}  // namespace

int main() try {
  const KeyPair keys = key_pair_of(Key{1, 1});
  const Address address{.kind = Address::Kind::curve, .host = "127.0.0.1", .port = 0, .key = keys.public_key};
  const SocketPair port_pipe = make_socket_pair();
  const pid_t sender = ::fork();
  if (sender == 0) send_to(address, port_pipe.theirs);
  std::thread([sender] {
    int status = 1;
    ::waitpid(sender, &status, 0);
    ::_exit(status == 0 ? 0 : 1);
  }).detach();
  Side side(keys, false);
  const auto admits = [](const Key&) { return true; };
  const std::uint16_t port =
      side.network().curve()->listen(address, admits, [](std::string_view, const std::string&) {}).value();
  write_all(port_pipe.ours.get(), {reinterpret_cast<const char*>(&port), sizeof port});
  side.run();
} catch (const std::exception& error) {
  std::fprintf(stderr, "tunnel_rate: %s\n", error.what());
  return 1;
}
