// Coordinator: the end of the protocol where sessions live. It dials workers, keeps a Link to each, and tells the
// Dispatcher who can be counted on. Pure, but for its Transport.
//
// A worker that is silent for 2 s, or cannot be dialled again, loses its turns. If it was only slow, some work is done
// twice and nothing else: there is no lease and no vote, because only this process ever decides.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <random>

#include "runtime/constellation/endpoint.h"
#include "runtime/offload/dispatcher.h"

namespace m31::runtime {

struct WorkerStatus {
  enum class State : std::uint8_t { connecting, ready, silent, unreachable } state = State::connecting;
  Address address;   // of the route that was dialled last
  std::string name;  // its own, once it has said it
  std::string why;   // it was last unreachable
  bool is_member = false;
  std::string title() const { return is_member ? name : address.text(); }
  std::string text() const;
};

class Coordinator final : public Transport::Events {
 public:
  Coordinator(Transport& transport, EndpointOptions options);

  WorkerId add_worker(const Address& address);                    // a member is dialled once it has routes
  void set_routes(WorkerId worker, std::vector<Address> routes);  // tried in turn; none: it is given up
  void set_multiplexer(WorkerId worker, std::shared_ptr<Multiplexer> it) { peers_[worker].multiplexer = std::move(it); }
  Multiplexer::Send sender_to(WorkerId worker);
  Address first_route(WorkerId worker) const {
    return peers_[worker].routes.empty() ? Address{} : peers_[worker].routes[0];
  }
  bool has_link(WorkerId worker) const { return peers_[worker].offer.has_value(); }
  void tick();
  void say_bye();

  Dispatcher& dispatcher() { return dispatcher_; }
  std::size_t worker_count() const { return peers_.size(); }
  const WorkerStatus& status(WorkerId worker) const { return peers_[worker].status; }
  std::uint64_t sent_bytes() const { return sent_bytes_; }

  void opened(ConnectionId id, std::string_view peer) override;
  void came(ConnectionId id, std::string_view frame) override;
  void closed(ConnectionId id, std::string_view why) override;

 private:
  struct Peer {
    WorkerId id;
    Link link;
    WorkerStatus status;
    std::optional<OfferSlots> offer;  // on this link
    std::shared_ptr<Multiplexer> multiplexer;
    std::vector<Address> routes, tried;  // tried: since it was last ready or unreachable
    ConnectionId connection = 0;
    bool is_opened = false;
    std::uint64_t since_ns = 0;  // it was dialled, then opened
    std::uint64_t dial_at_ns = 0, backoff_ns = 0;
  };

  Link make_link() { return {random_() | 1, options_.name, options_.limits}; }
  Peer& peer_at(ConnectionId id) { return peers_[connections_.at(id)]; }
  bool dial(Peer& peer);  // false: all of its routes were tried
  void check_timeouts(Peer& peer, std::uint64_t now_ns);
  std::expected<void, LinkEnd> receive(Peer& peer, std::string_view frame);
  void flush(Peer& peer);
  void set_state(Peer& peer, WorkerStatus::State state);
  void disconnect(Peer& peer, std::string_view why, bool ends_link);

  Transport& transport_;
  const EndpointOptions options_;
  std::mt19937_64 random_;
  PauseDetector pauses_;
  Dispatcher dispatcher_;
  std::deque<Peer> peers_;
  std::map<ConnectionId, WorkerId> connections_;
  std::uint64_t sent_bytes_ = 0;
};

}  // namespace m31::runtime
