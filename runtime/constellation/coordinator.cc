#include "runtime/constellation/coordinator.h"

#include <algorithm>

namespace m31::runtime {

namespace {

constexpr std::uint64_t silent_after_ns = 2'000'000'000, first_backoff_ns = 50'000'000;

struct Timeouts {
  std::uint64_t dial_ns, silence_ns, backoff_ns_max;
};

// Dialling by ssh may copy the agent, and a server bans who fails too often.
Timeouts timeouts_of(const Address& address) {
  switch (address.kind) {
    case Address::Kind::local:
      return {1'000'000'000, 3'000'000'000, 200'000'000};
    case Address::Kind::ssh:
      return {300'000'000'000, 30'000'000'000, 60'000'000'000};
    default:
      break;
  }
  return {5'000'000'000, 5'000'000'000, 2'000'000'000};
}

}  // namespace

Coordinator::Coordinator(Transport& transport, EndpointOptions options)
    : transport_(transport),
      options_(std::move(options)),
      random_(options_.seed),
      dispatcher_([this](WorkerId worker, const ToWorker& message) { sender_to(worker)(encode(message)); }) {}

WorkerId Coordinator::add_worker(const Address& address) {
  peers_.push_back({dispatcher_.add_worker(),
                    make_link(),
                    {.address = address, .name = address.host, .is_member = address.kind == Address::Kind::member}});
  if (address.kind != Address::Kind::member) set_routes(peers_.back().id, {address});
  return peers_.back().id;
}

void Coordinator::set_routes(WorkerId worker, std::vector<Address> routes) {
  Peer& peer = peers_[worker];
  const bool had_none = std::exchange(peer.routes, std::move(routes)).empty();
  if (had_none && !peer.routes.empty()) dial(peer);
  if (!peer.routes.empty() || (had_none && peer.status.state != WorkerStatus::State::connecting)) return;
  if (peer.is_opened) transport_.send(peer.connection, Link::bye("it is not used any more"));
  peer.tried.clear();
  disconnect(peer, "it has no agent with an open port, and no member relays to it: run there  m31d status", true);
}

Multiplexer::Send Coordinator::sender_to(WorkerId worker) {
  return [this, &peer = peers_[worker]](std::string_view message) {
    peer.link.send(message);
    flush(peer);
  };
}

bool Coordinator::dial(Peer& peer) {
  const auto route =
      std::ranges::find_if(peer.routes, [&](const Address& each) { return !std::ranges::count(peer.tried, each); });
  if (route == peer.routes.end()) return false;
  peer.status.address = peer.tried.emplace_back(*route);
  peer.connection = transport_.dial(peer.status.address);
  peer.since_ns = options_.now_ns();
  connections_[peer.connection] = peer.id;
  return true;
}

void Coordinator::tick() {
  const std::uint64_t now_ns = options_.now_ns();
  const bool was_paused = pauses_.was_paused(now_ns);
  for (Peer& peer : peers_) {
    if (was_paused) {
      peer.link.reset_silence(now_ns);
      peer.since_ns = now_ns;
    }
    check_timeouts(peer, now_ns);
    if (!peer.connection && now_ns >= peer.dial_at_ns) dial(peer);
    flush(peer);
  }
}

void Coordinator::check_timeouts(Peer& peer, std::uint64_t now_ns) {
  const std::uint64_t silence_ns = peer.link.silence_ns(now_ns);
  if (silence_ns >= silent_after_ns) {
    if (peer.status.state == WorkerStatus::State::ready) set_state(peer, WorkerStatus::State::silent);
    dispatcher_.give_up_turns(peer.id);
  }
  if (!peer.connection) return;
  const Timeouts timeouts = timeouts_of(peer.status.address);
  const std::uint64_t waited_ns = peer.link.is_open() && peer.offer ? silence_ns : now_ns - peer.since_ns;
  if (waited_ns >= (peer.is_opened ? timeouts.silence_ns : timeouts.dial_ns))
    disconnect(peer,
               peer.is_opened ? "it does not answer"
                              : "no answer: check the host's name, and that no firewall blocks the port",
               false);
}

void Coordinator::say_bye() {
  for (const Peer& peer : peers_)
    if (peer.is_opened) transport_.send(peer.connection, Link::bye("it has ended"));
}

void Coordinator::opened(ConnectionId id, std::string_view) {
  Peer& peer = peer_at(id);
  peer.is_opened = true;
  peer.since_ns = options_.now_ns();
  peer.link.opened(peer.since_ns);
  flush(peer);
}

void Coordinator::came(ConnectionId id, std::string_view frame) {
  Peer& peer = peer_at(id);
  if (const auto received = receive(peer, frame); !received) {
    if (received.error().kind != LinkEnd::Kind::bye) transport_.send(id, Link::bye(received.error().why));
    if (received.error().kind == LinkEnd::Kind::replaced) peer.backoff_ns = 0;
    return disconnect(peer, received.error().why, true);
  }
  if (peer.offer && peer.link.silence_ns(options_.now_ns()) < silent_after_ns)
    set_state(peer, WorkerStatus::State::ready);
  flush(peer);
}

std::expected<void, LinkEnd> Coordinator::receive(Peer& peer, std::string_view frame) try {
  const std::uint64_t now_ns = options_.now_ns();
  const bool was_open = peer.link.is_open();
  if (auto taken = peer.link.came(frame, now_ns); !taken) return taken;
  if (!was_open) {
    if (peer.status.address.kind != Address::Kind::ssh) peer.status.name = peer.link.peer_name();
    dispatcher_.set_round_trip(peer.id, now_ns - peer.since_ns);
  }
  while (const auto bytes = peer.link.next_message()) {
    if (bytes->starts_with(Multiplexer::tag) && peer.multiplexer && peer.multiplexer->handle(*bytes)) continue;
    auto message = decode_from_worker(*bytes);
    if (!message) return std::unexpected(LinkEnd{LinkEnd::Kind::refused, "a malformed message"});
    if (auto* result = std::get_if<TurnResult>(&*message))
      dispatcher_.came(peer.id, std::move(*result), now_ns);
    else
      peer.offer = std::get<OfferSlots>(*message);
  }
  return {};
} catch (const std::bad_alloc&) {
  return std::unexpected(LinkEnd{LinkEnd::Kind::refused, "there is no memory for its result"});
}

void Coordinator::closed(ConnectionId id, std::string_view why) { disconnect(peer_at(id), why, false); }

void Coordinator::flush(Peer& peer) {
  while (const auto frame = peer.link.next_frame(options_.now_ns())) {
    sent_bytes_ += frame->size();
    transport_.send(peer.connection, *frame);
  }
}

void Coordinator::set_state(Peer& peer, WorkerStatus::State state) {
  const bool is_ready = state == WorkerStatus::State::ready;
  if (is_ready) peer.backoff_ns = 0;
  peer.tried.clear();
  dispatcher_.set_slots(peer.id, is_ready ? peer.offer.value_or(OfferSlots{}) : OfferSlots{});
  if (std::exchange(peer.status.state, state) != state)
    options_.log("nodes", peer.status.title() + " is " + peer.status.text());
}

void Coordinator::disconnect(Peer& peer, std::string_view why, bool ends_link) {
  // Only over TCP does an agent wait for the next connection. Its turns stay open until dialling fails.
  ends_link = ends_link || peer.status.address.kind != Address::Kind::curve;
  const bool keeps_turns = peer.link.is_open() && !ends_link;
  if (peer.tried.size() <= 1) peer.status.why = why;  // the first route is the one to mend
  transport_.close(peer.connection);
  connections_.erase(std::exchange(peer.connection, 0));
  peer.is_opened = false;
  peer.link.closed();
  const bool was_greeted = !peer.link.peer_name().empty();
  if (!was_greeted && !peer.tried.empty() && dial(peer)) return;
  set_state(peer, WorkerStatus::State::unreachable);
  // What was sent through a tunnel must not arrive after its sender was told that it is lost.
  if (!keeps_turns && peer.multiplexer && !peer.multiplexer->empty()) {
    peer.multiplexer->abort(peer.status.why);
    ends_link = true;
  }
  if (!keeps_turns) dispatcher_.give_up_turns(peer.id);
  if (ends_link) {
    dispatcher_.forget_cells(peer.id);
    peer.link = make_link();
    peer.offer.reset();
  }
  const std::uint64_t backoff_ns_max = timeouts_of(peer.status.address).backoff_ns_max;
  peer.backoff_ns = std::min(std::max({2 * peer.backoff_ns, first_backoff_ns, backoff_ns_max / 40}), backoff_ns_max);
  peer.dial_at_ns = options_.now_ns() + peer.backoff_ns / 2 + random_() % (peer.backoff_ns / 2);
}

std::string WorkerStatus::text() const {
  switch (state) {
    case State::connecting:
      return "connecting";
    case State::ready:
      return "ready";
    case State::silent:
      return "silent";
    case State::unreachable:
      break;
  }
  return "unreachable: " + why;
}

}  // namespace m31::runtime
