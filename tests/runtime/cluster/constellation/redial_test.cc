// Which routes a Coordinator dials while a member is down and its relay gives no answer.
#include <catch2/catch.hpp>

#include <map>
#include <string>

#include "runtime/cluster/constellation/coordinator.h"

using namespace m31::runtime;

namespace {

constexpr std::uint64_t one_second_ns = 1'000'000'000;

// The relay accepts each connection and stays silent, as it does until it notices that the member is gone.
class SilentRelay final : public Transport {
 public:
  enum class Port : std::uint8_t { closed, open, rejects_hello };
  Port port = Port::closed;
  int direct_hellos = 0, relay_dials = 0;

  // At the start, the member has been found unreachable, and an attempt through the relay has just begun.
  SilentRelay() {
    const Address direct{.kind = Address::Kind::curve, .host = "member"};
    const WorkerId member = coordinator_.add_worker(direct);
    run_for(tick_ns);
    coordinator_.set_routes(member, {direct, {.kind = Address::Kind::relay, .host = "relay"}});
    run_for(4 * tick_ns);
    REQUIRE(relay_dials == 1);
    REQUIRE(is_unreachable());
  }

  void run_for(std::uint64_t duration_ns) {
    for (const std::uint64_t end_ns = now_ns_ + duration_ns; now_ns_ < end_ns; now_ns_ += tick_ns) {
      coordinator_.tick();
      for (auto& [id, connection] : connections_) answer(id, connection);
    }
  }
  bool is_unreachable() const { return coordinator_.status(0).state == WorkerStatus::State::unreachable; }

  ConnectionId dial(const Address& to) override {
    const ConnectionId id = connections_.size() + 1;
    connections_[id].is_direct = to.kind == Address::Kind::curve;
    relay_dials += to.kind == Address::Kind::relay;
    return id;
  }
  void send(ConnectionId id, std::string_view frame) override {
    direct_hellos += connections_.at(id).is_direct && Link::incarnation_in(frame);
  }
  void close(ConnectionId id) override {
    if (connections_.contains(id)) connections_[id].is_closed = true;
  }

 private:
  struct Connection {
    bool is_direct = false, is_answered = false, is_closed = false;
  };

  void answer(ConnectionId id, Connection& connection) {
    if (connection.is_closed || std::exchange(connection.is_answered, true)) return;
    if (!connection.is_direct || port != Port::closed) coordinator_.opened(id, {});
    if (connection.is_direct && port != Port::open && !connection.is_closed) coordinator_.closed(id, "refused");
  }

  std::uint64_t now_ns_ = 0;
  std::map<ConnectionId, Connection> connections_;
  Coordinator coordinator_{*this,
                           {.name = "shell", .now_ns = [this] { return now_ns_; }, .log = [](auto, const auto&) {}}};
};

}  // namespace

TEST_CASE("a restarted member is dialled directly without waiting for a silent relay") {
  SilentRelay network;
  network.run_for(GENERATE(0, 1, 3) * one_second_ns);
  network.port = SilentRelay::Port::open;
  network.run_for(one_second_ns / 2);
  CHECK(network.direct_hellos == 1);
}

TEST_CASE("a slow relay gets all its time while the member's port is closed") {
  SilentRelay network;
  network.run_for(4 * one_second_ns);
  CHECK(network.relay_dials == 1);
  CHECK(network.is_unreachable());
}

TEST_CASE("a port that rejects the link does not interrupt the relay again and again") {
  SilentRelay network;
  network.port = SilentRelay::Port::rejects_hello;
  network.run_for(4 * one_second_ns);
  CHECK(network.direct_hellos == 1);
  CHECK(network.relay_dials == 2);
}
