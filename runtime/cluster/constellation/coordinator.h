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

#include "runtime/cluster/constellation/agent_watch.h"
#include "runtime/cluster/constellation/endpoint.h"
#include "runtime/cluster/constellation/node_names.h"
#include "runtime/cluster/offload/dispatcher.h"

namespace m31::runtime {

// Lines of this category of the log are for the user, even without --trace.
inline constexpr std::string_view notice = "notice";

struct WorkerStatus {
  enum class State : std::uint8_t { connecting, ready, silent, unreachable } state = State::connecting;
  Address address;   // of the route that was dialled last
  std::string name;  // No other worker has it. Unless it is launched, this is its own once it has said that.
  std::string why;   // it was last unreachable, or is still connecting
  bool is_member = false;
  std::string other_build;  // This is its build id while it is linked with a build that differs from this one.
  std::string title() const { return is_member ? name : address.text(); }
  std::string text() const;
};

class Coordinator final : public Transport::Events {
 public:
  // A worker of another build carries tunnels, if it is accepted at all, but it never gets turns.
  Coordinator(Transport& transport, EndpointOptions options, bool accepts_other_builds = false);

  WorkerId add_worker(const Address& address);                    // a member is dialled once it has routes
  void set_routes(WorkerId worker, std::vector<Address> routes);  // tried in turn; none: it is given up
  void set_multiplexer(WorkerId worker, std::shared_ptr<Multiplexer> it) { peers_[worker].multiplexer = std::move(it); }
  Multiplexer::Send sender_to(WorkerId worker);
  Address first_route(WorkerId worker) const {
    return peers_[worker].routes.empty() ? Address{} : peers_[worker].routes[0];
  }
  bool has_link(WorkerId worker) const { return peers_[worker].offer.has_value(); }
  bool may_be_linked(WorkerId worker) const { return peers_[worker].connection != 0; }  // It is dialled, or answers.
  std::size_t held_bytes(WorkerId worker) const { return peers_[worker].link.held_bytes(); }
  void hang_up(WorkerId worker);  // It is not dialled until it gets routes again.
  // While this is set, a worker that has connected does not become ready. It ends with the link.
  void hold_back(WorkerId worker, bool is_held_back) { peers_[worker].is_held_back = is_held_back; }
  // The worker is not dialled again. Its heir may have its name.
  void drop(WorkerId worker, WorkerId heir);
  const std::string& own_name(WorkerId worker) const { return peers_[worker].link.peer_name(); }
  // Until now, the first to claim a name has it. This gives it to the first that was added, so that runs are alike.
  void settle_names();
  void tick();
  std::uint64_t next_tick_ns() const;  // Without events, no tick is needed before this time.
  void say_bye();

  Dispatcher& dispatcher() { return dispatcher_; }
  std::size_t worker_count() const { return peers_.size(); }
  const WorkerStatus& status(WorkerId worker) const { return peers_[worker].status; }
  const TurnTerms& terms(WorkerId worker) const { return peers_[worker].terms; }
  const AgentWatch& watch(WorkerId worker) const { return peers_[worker].watch; }
  void probe_bandwidth(WorkerId worker);  // It does nothing unless the worker is ready.
  std::uint64_t sent_bytes() const { return sent_bytes_; }
  bool take_change() { return std::exchange(has_changed_, false); }  // This is about the states and the routes in use.

  void opened(ConnectionId id, std::string_view peer) override;
  void waits(ConnectionId id, std::string_view why) override;
  void came(ConnectionId id, std::string_view frame) override;
  void closed(ConnectionId id, std::string_view why) override;

 private:
  // While a link goes through a relay or waits for one, a connection that carries nothing finds out whether the direct
  // route works again.
  struct RouteProbe {
    ConnectionId connection = 0;
    std::uint64_t due_ns = 0, pause_ns = 0;
    bool has_succeeded = false;  // The worker gets no new turns, so that the link can be changed.
  };
  struct Peer {
    WorkerId id;
    Link link;
    WorkerStatus status;
    std::optional<OfferSlots> offer;  // on this link
    TurnTerms terms;
    std::shared_ptr<Multiplexer> multiplexer;
    std::vector<Address> routes, tried;  // tried: since it was last ready or unreachable
    ConnectionId connection = 0;
    bool is_opened = false, is_held_back = false, has_told_failure = false;
    std::uint64_t since_ns = 0;  // it was dialled, then opened
    std::uint64_t dial_at_ns = 0, backoff_ns = 0;
    unsigned resubmissions = 0;
    RouteProbe probe;
    AgentWatch watch;
  };

  Link make_link() { return {random_() | 1, options_.name, options_.limits, accepts_other_builds_}; }
  Peer& peer_at(ConnectionId id) { return peers_[connections_.at(id)]; }
  static const Address* next_route(const Peer& peer);  // It is null if all were tried.
  void dial(Peer& peer);
  void check_timeouts(Peer& peer, std::uint64_t now_ns);
  std::expected<void, LinkEnd> receive(Peer& peer, std::string_view frame);
  void take(Peer& peer, FromWorker message, std::uint64_t now_ns);
  void ask_for_report(Peer& peer, std::uint64_t now_ns);
  void flush(Peer& peer);
  void set_state(Peer& peer, WorkerStatus::State state);
  void disconnect(Peer& peer, std::string_view why, bool ends_link);
  void close_connection(Peer& peer);
  void end_link(Peer& peer);
  void resubmit(Peer& peer, bool was_running);
  void await_pod(Peer& peer, bool was_running, bool is_news);
  void seek_direct_route(Peer& peer, std::uint64_t now_ns);
  void probe_while_unreachable(Peer& peer, std::uint64_t now_ns);
  void end_probe(Peer& peer);
  void offer_slots(const Peer& peer);

  Transport& transport_;
  const EndpointOptions options_;
  const bool accepts_other_builds_;
  std::mt19937_64 random_;
  PauseDetector pauses_;
  Dispatcher dispatcher_;
  std::deque<Peer> peers_;
  NodeNames names_;
  bool has_started_ = false, has_changed_ = false;
  std::map<ConnectionId, WorkerId> connections_;
  std::uint64_t sent_bytes_ = 0;
};

}  // namespace m31::runtime
