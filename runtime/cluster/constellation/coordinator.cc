#include "runtime/cluster/constellation/coordinator.h"

#include <fmt/format.h>

#include <algorithm>

#include "runtime/base/addresses/kubernetes_options.h"

namespace m31::runtime {

namespace {

constexpr std::uint64_t silent_after_ns = 2'000'000'000, first_backoff_ns = 50'000'000;
constexpr std::uint64_t first_probe_ns = 2'000'000'000, probe_pause_ns_max = 30'000'000'000;
constexpr std::uint64_t urgent_probe_ns = 250'000'000;
constexpr unsigned resubmissions_max = 3;
// A job that has worked this long ends a series of failures. The shortest time limit of Slurm is a minute.
constexpr std::uint64_t proven_job_ns = 45'000'000'000;
constexpr std::string_view reached_time_limit = "its job reached its time limit";

struct Timeouts {
  std::uint64_t dial_ns, silence_ns, backoff_ns_max;
};

// A launcher may copy the agent, and an ssh server bans who fails too often. A job may be pending for any time.
Timeouts timeouts_of(const Address& address) {
  switch (address.kind) {
    case Address::Kind::local:
      return {1'000'000'000, 3'000'000'000, 200'000'000};
    case Address::Kind::ssh:
    case Address::Kind::exec:
      return {300'000'000'000, 30'000'000'000, 60'000'000'000};
    case Address::Kind::slurm:
      return {UINT64_MAX, 30'000'000'000, 2'000'000'000};
    case Address::Kind::k8s:
      return {UINT64_MAX, 30'000'000'000, 10'000'000'000};
    default:
      break;
  }
  return {5'000'000'000, 5'000'000'000, 2'000'000'000};
}

}  // namespace

Coordinator::Coordinator(Transport& transport, EndpointOptions options, bool accepts_other_builds)
    : transport_(transport),
      options_(std::move(options)),
      accepts_other_builds_(accepts_other_builds),
      random_(options_.seed),
      dispatcher_([this](WorkerId worker, const ToWorker& message) { sender_to(worker)(encode(message)); }) {}

WorkerId Coordinator::add_worker(const Address& address) {
  peers_.push_back({dispatcher_.add_worker(),
                    make_link(),
                    {.address = address, .name = address.host, .is_member = address.kind == Address::Kind::member}});
  Peer& peer = peers_.back();
  if (address.is_launched() || peer.status.is_member) peer.status.name = names_.claim(peer.id, address.host);
  if (!peer.status.is_member) set_routes(peer.id, {address});
  return peer.id;
}

void Coordinator::drop(WorkerId worker, WorkerId heir) {
  set_routes(worker, {});
  names_.release(worker);
  if (names_.name_of(heir)) peers_[heir].status.name = names_.claim_again(heir);
}

void Coordinator::settle_names() {
  if (std::exchange(has_started_, true)) return;
  std::set<std::size_t> members;
  for (const Peer& peer : peers_)
    if (peer.status.is_member) members.insert(peer.id);
  names_.reorder(members);
  for (Peer& peer : peers_)
    if (const std::string* name = names_.name_of(peer.id)) peer.status.name = *name;
}

void Coordinator::set_routes(WorkerId worker, std::vector<Address> routes) {
  Peer& peer = peers_[worker];
  const bool had_none = std::exchange(peer.routes, std::move(routes)).empty();
  if (had_none && !peer.routes.empty()) dial(peer);
  if (!peer.routes.empty() || (had_none && peer.status.state != WorkerStatus::State::connecting)) return;
  if (peer.is_opened) transport_.send(peer.connection, Link::bye("it is not used any more"));
  peer.tried.clear();
  disconnect(peer, "it has no agent with an open port, and no member relays to it: run `m31d status` on that machine",
             true);
}

void Coordinator::hang_up(WorkerId worker) {
  Peer& peer = peers_[worker];
  if (peer.is_opened) transport_.send(peer.connection, Link::bye("it is not used any more"));
  peer.routes.clear();
  peer.tried.clear();
  close_connection(peer);
  if (peer.multiplexer) peer.multiplexer->abort("it is not used any more");
  dispatcher_.give_up_turns(worker);
  end_link(peer);
  if (peer.status.state != WorkerStatus::State::unreachable) peer.status.state = WorkerStatus::State::connecting;
  offer_slots(peer);
}

Multiplexer::Send Coordinator::sender_to(WorkerId worker) {
  return [this, &peer = peers_[worker]](std::string_view message) {
    peer.link.send(message);
    flush(peer);
  };
}

const Address* Coordinator::next_route(const Peer& peer) {
  const auto route =
      std::ranges::find_if(peer.routes, [&](const Address& each) { return !std::ranges::count(peer.tried, each); });
  return route == peer.routes.end() ? nullptr : &*route;
}

void Coordinator::dial(Peer& peer) {
  const Address* const route = next_route(peer);
  if (!route) return;
  peer.status.address = peer.tried.emplace_back(*route);
  peer.connection = transport_.dial(peer.status.address);
  peer.since_ns = options_.now_ns();
  connections_[peer.connection] = peer.id;
  has_changed_ = true;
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
    if (peer.connection && peer.status.address.kind == Address::Kind::relay) seek_direct_route(peer, now_ns);
    ask_for_report(peer, now_ns);
    flush(peer);
  }
}

std::uint64_t Coordinator::next_tick_ns() const {
  const std::uint64_t now_ns = options_.now_ns();
  std::uint64_t due_ns = next_heartbeat_ns(now_ns);
  for (const Peer& peer : peers_) {
    if (peer.status.state == WorkerStatus::State::ready)
      due_ns = std::min(due_ns, now_ns + silent_after_ns - std::min(peer.link.silence_ns(now_ns), silent_after_ns));
    if (!peer.connection && !peer.routes.empty()) due_ns = std::min(due_ns, peer.dial_at_ns);
  }
  return std::max(due_ns, now_ns + 1);
}

// Only a shell asks. It is also the only coordinator that is sure to have the same build as the worker.
void Coordinator::ask_for_report(Peer& peer, std::uint64_t now_ns) {
  if (accepts_other_builds_ || !peer.link.is_open()) return;
  if (auto question = peer.watch.ask_if_due(now_ns)) peer.link.send(encode(std::move(*question)));
}

void Coordinator::probe_bandwidth(WorkerId worker) {
  Peer& peer = peers_[worker];
  if (peer.status.state == WorkerStatus::State::ready && !peer.watch.is_probing())
    sender_to(worker)(encode(peer.watch.probe(options_.now_ns())));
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

// A link cannot move to another route, so it is only changed while nothing is under way on it.
void Coordinator::seek_direct_route(Peer& peer, std::uint64_t now_ns) {
  RouteProbe& probe = peer.probe;
  if (probe.has_succeeded && (!peer.multiplexer || peer.multiplexer->empty())) {
    if (dispatcher_.load(peer.id).turns > 0) return;
    if (peer.is_opened) transport_.send(peer.connection, Link::bye("the direct route works again"));
    close_connection(peer);
    end_link(peer);
    set_state(peer, WorkerStatus::State::connecting);
    return dial(peer);
  }
  if (std::exchange(probe.has_succeeded, false)) offer_slots(peer);
  if (now_ns < probe.due_ns || peer.routes.empty() || peer.routes[0].kind != Address::Kind::curve) return;
  if (!peer.offer) return probe_while_unreachable(peer, now_ns);
  end_probe(peer);
  if (probe.pause_ns > 0) connections_[probe.connection = transport_.dial(peer.routes[0])] = peer.id;
  probe.pause_ns = std::clamp(2 * probe.pause_ns, first_probe_ns, probe_pause_ns_max);
  probe.due_ns = now_ns + probe.pause_ns;
}

// A relay that has not noticed the loss of a member stays silent until the timeout, and a restart takes much less.
// A worker that is connecting is left alone, so that a port which only rejects the link cannot starve the relays.
void Coordinator::probe_while_unreachable(Peer& peer, std::uint64_t now_ns) {
  if (peer.status.state != WorkerStatus::State::unreachable) return;
  if (peer.probe.connection || now_ns < peer.since_ns + urgent_probe_ns) return;
  connections_[peer.probe.connection = transport_.dial(peer.routes[0])] = peer.id;
  peer.probe.due_ns = now_ns + urgent_probe_ns;
}

void Coordinator::end_probe(Peer& peer) {
  transport_.close(peer.probe.connection);
  connections_.erase(std::exchange(peer.probe.connection, 0));
}

void Coordinator::say_bye() {
  for (const Peer& peer : peers_)
    if (peer.is_opened) transport_.send(peer.connection, Link::bye("it has ended"));
}

void Coordinator::opened(ConnectionId id, std::string_view) {
  Peer& peer = peer_at(id);
  if (id == peer.probe.connection) {
    end_probe(peer);
    peer.probe.has_succeeded = true;
    return offer_slots(peer);
  }
  peer.is_opened = true;
  peer.since_ns = options_.now_ns();
  peer.link.opened(peer.since_ns);
  flush(peer);
}

void Coordinator::waits(ConnectionId id, std::string_view why) {
  WorkerStatus& status = peer_at(id).status;
  if (status.state == WorkerStatus::State::connecting) status.why = why;
  if (status.address.kind == Address::Kind::k8s && why.starts_with(about_lost_pod))
    options_.log(notice, status.name + ": " + std::string(why));
  if (why.contains("DUE TO TIME LIMIT")) status.why = reached_time_limit;
}

void Coordinator::came(ConnectionId id, std::string_view frame) {
  Peer& peer = peer_at(id);
  if (id == peer.probe.connection) return opened(id, {});
  if (const auto received = receive(peer, frame); !received) {
    if (received.error().kind != LinkEnd::Kind::bye) transport_.send(id, Link::bye(received.error().why));
    if (received.error().kind == LinkEnd::Kind::replaced) peer.backoff_ns = 0;
    return disconnect(peer, received.error().why, true);
  }
  if (peer.offer && !peer.is_held_back && peer.link.silence_ns(options_.now_ns()) < silent_after_ns)
    set_state(peer, WorkerStatus::State::ready);
  flush(peer);
}

std::expected<void, LinkEnd> Coordinator::receive(Peer& peer, std::string_view frame) try {
  const std::uint64_t now_ns = options_.now_ns();
  const bool was_open = peer.link.is_open();
  if (auto taken = peer.link.came(frame, now_ns); !taken) return taken;
  peer.watch.received(frame.size(), peer.link.take_receive_rate());
  if (!was_open) {
    if (!peer.status.address.is_launched()) peer.status.name = names_.claim(peer.id, peer.link.peer_name());
    peer.status.other_build = peer.link.other_build();
    dispatcher_.set_round_trip(peer.id, now_ns - peer.since_ns);
    peer.watch.connected(now_ns - peer.since_ns, now_ns);
    ask_for_report(peer, now_ns);
  }
  while (const auto bytes = peer.link.next_message()) {
    if (bytes->starts_with(Multiplexer::tag) && peer.multiplexer && peer.multiplexer->handle(*bytes)) continue;
    auto message = decode_from_worker(*bytes);
    if (!message) return std::unexpected(LinkEnd{LinkEnd::Kind::refused, "a malformed message"});
    take(peer, std::move(*message), now_ns);
  }
  return {};
} catch (const std::bad_alloc&) {
  return std::unexpected(LinkEnd{LinkEnd::Kind::refused, "there is not enough memory for its result"});
}

void Coordinator::take(Peer& peer, FromWorker message, std::uint64_t now_ns) {
  if (auto* result = std::get_if<TurnResult>(&message)) return dispatcher_.came(peer.id, std::move(*result), now_ns);
  if (const auto* echo = std::get_if<Echo>(&message)) return peer.watch.take(*echo, now_ns);
  if (const auto* report = std::get_if<MachineReport>(&message)) {
    if (const auto taken = peer.watch.take(*report, now_ns); !taken)
      options_.log("nodes", "a report of " + peer.status.title() + " is dropped, because " + taken.error());
    return;
  }
  if (const auto* terms = std::get_if<TurnTerms>(&message)) {
    peer.terms = *terms;
    return;
  }
  peer.offer = std::get<OfferSlots>(message);
  if (!peer.link.other_build().empty()) peer.offer->slots = 0;
}

void Coordinator::closed(ConnectionId id, std::string_view why) {
  Peer& peer = peer_at(id);
  id == peer.probe.connection ? end_probe(peer) : disconnect(peer, why, false);
}

void Coordinator::flush(Peer& peer) {
  while (const auto frame = peer.link.next_frame(options_.now_ns())) {
    sent_bytes_ += frame->size();
    peer.watch.sent(frame->size());
    transport_.send(peer.connection, *frame);
  }
}

void Coordinator::set_state(Peer& peer, WorkerStatus::State state) {
  if (state == WorkerStatus::State::ready) peer.backoff_ns = 0;
  peer.tried.clear();
  const bool has_changed = std::exchange(peer.status.state, state) != state;
  has_changed_ |= has_changed;
  if (has_changed && state == WorkerStatus::State::connecting) peer.status.why.clear();
  offer_slots(peer);
  if (has_changed) options_.log("nodes", peer.status.title() + " is " + peer.status.text());
}

void Coordinator::offer_slots(const Peer& peer) {
  const bool takes_turns = peer.status.state == WorkerStatus::State::ready && !peer.probe.has_succeeded;
  dispatcher_.set_slots(peer.id, takes_turns ? peer.offer.value_or(OfferSlots{}) : OfferSlots{});
}

void Coordinator::close_connection(Peer& peer) {
  if (peer.probe.connection) end_probe(peer);
  peer.probe = {};
  transport_.close(peer.connection);
  connections_.erase(std::exchange(peer.connection, 0));
  peer.is_opened = false;
  peer.link.closed();
}

void Coordinator::end_link(Peer& peer) {
  dispatcher_.forget_code(peer.id);
  peer.link = make_link();
  peer.offer.reset();
  peer.is_held_back = false;
  peer.watch.link_ended();
  peer.status.other_build.clear();
}

void Coordinator::disconnect(Peer& peer, std::string_view why, bool ends_link) {
  // Only over TCP does an agent wait for the next connection. Its turns stay open until dialling fails.
  ends_link = ends_link || peer.status.address.kind != Address::Kind::curve;
  const bool was_open = peer.link.is_open(), was_running = peer.offer.has_value();
  const bool keeps_turns = was_open && !ends_link;
  const bool is_news = peer.status.why != why;
  // The first route is the one to mend.
  if (peer.tried.size() <= 1 && peer.status.why != reached_time_limit) peer.status.why = why;
  close_connection(peer);
  const bool has_next_route = !was_open && !peer.tried.empty() && next_route(peer);
  if (peer.link.peer_name().empty() && has_next_route) return dial(peer);
  std::vector<Address> tried = peer.tried;
  set_state(peer, WorkerStatus::State::unreachable);
  // What was sent through a tunnel must not arrive after its sender was told that it is lost.
  if (!keeps_turns && peer.multiplexer && !peer.multiplexer->empty()) {
    peer.multiplexer->abort(peer.status.why);
    ends_link = true;
  }
  if (!keeps_turns) dispatcher_.give_up_turns(peer.id);
  if (ends_link || has_next_route) end_link(peer);
  if (has_next_route) {
    peer.tried = std::move(tried);
    return dial(peer);
  }
  if (peer.status.address.kind == Address::Kind::slurm && !peer.routes.empty()) resubmit(peer, was_running);
  if (peer.status.address.kind == Address::Kind::k8s && !peer.routes.empty()) await_pod(peer, was_running, is_news);
  const std::uint64_t backoff_ns_max = timeouts_of(peer.status.address).backoff_ns_max;
  peer.backoff_ns = std::min(std::max({2 * peer.backoff_ns, first_backoff_ns, backoff_ns_max / 40}), backoff_ns_max);
  peer.dial_at_ns = options_.now_ns() + peer.backoff_ns / 2 + random_() % (peer.backoff_ns / 2);
}

// Each dial submits a job. One that never started would only fail again.
void Coordinator::resubmit(Peer& peer, bool was_running) {
  const std::string lost = peer.status.name + " was lost (" + peer.status.why + ")";
  if (was_running && (options_.now_ns() - peer.since_ns >= proven_job_ns || peer.status.why == reached_time_limit)) {
    peer.resubmissions = 0;
    options_.log(notice, lost + ", so it is submitted again");
    return set_state(peer, WorkerStatus::State::connecting);
  }
  if (was_running && peer.resubmissions < resubmissions_max) {
    options_.log(notice, fmt::format("{}, so it is submitted again: {} of at most {} times in a row", lost,
                                     ++peer.resubmissions, resubmissions_max));
    return set_state(peer, WorkerStatus::State::connecting);
  }
  peer.routes.clear();
  if (has_started_) options_.log(notice, lost + ", and is not submitted again");
}

// The cluster replaces a pod by itself, and paces that, so there is no limit here.
void Coordinator::await_pod(Peer& peer, bool was_running, bool is_news) {
  if (was_running) {
    options_.log(notice, peer.status.name + " was lost, so it is started again");
    set_state(peer, WorkerStatus::State::connecting);
  } else if (has_started_ && is_news && !std::exchange(peer.has_told_failure, true)) {
    options_.log(notice, peer.status.name + ": " + peer.status.why);
  }
  if (was_running) peer.has_told_failure = false;
}

std::string WorkerStatus::text() const {
  switch (state) {
    case State::connecting:
      return why.empty() ? "connecting" : "connecting: " + why;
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
