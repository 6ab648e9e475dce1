#include "runtime/cluster/constellation/worker.h"

#include <algorithm>

#include "runtime/cluster/launchers/build_id.h"

namespace m31::runtime {

namespace {
constexpr std::uint64_t hello_within_ns = 5'000'000'000, active_for_ns = 500'000'000;
constexpr int clients_max = 128;  // of one key
}  // namespace

std::string Worker::Client::text() const {
  return (link.peer_name().empty() ? "a shell" : link.peer_name()) +
         (key.empty() ? "" : " (key " + key.substr(0, 12) + ")");
}

void Worker::tick() {
  const std::uint64_t now_ns = options_.now_ns();
  const bool was_paused = pauses_.was_paused(now_ns);
  for (auto next = connections_.begin(); next != connections_.end();) {
    auto& [id, connection] = *next++;
    if (was_paused) connection.opened_ns = now_ns;
    if (!connection.client && now_ns >= connection.opened_ns + hello_within_ns)
      refuse(id, "it did not send a complete hello in time");
  }
  for (auto next = clients_.begin(); next != clients_.end();) {
    Client& client = *next++;
    if (was_paused) client.link.reset_silence(now_ns);
    if (client.executor->turns() > 0) client.active_until_ns = now_ns + active_for_ns;
    if (client.link.silence_ns(now_ns) >= options_.forget_after_s * std::uint64_t{1'000'000'000})
      forget(client, "it was silent for " + std::to_string(options_.forget_after_s) + " s");
  }
  share_slots();
}

void Worker::say_bye() {
  while (!clients_.empty()) forget(clients_.front(), "the agent was stopped");
}

void Worker::check_roles() {
  for (auto next = clients_.begin(); next != clients_.end();) {
    Client& client = *next++;
    const auto roles = options_.roles_of(client.key);
    if (!roles || (std::exchange(client.roles, *roles) & ~*roles))
      forget(client, "its key has lost a role or is not admitted any more");
  }
  share_slots();
}

bool Worker::is_connected(const Multiplexer& client) const {
  return std::ranges::any_of(clients_,
                             [&](const Client& each) { return each.multiplexer.get() == &client && each.connection; });
}

std::size_t Worker::held_bytes() const {
  std::size_t bytes = 0;
  for (const Client& client : clients_) bytes += client.held_bytes();
  return bytes;
}

void Worker::opened(ConnectionId id, std::string_view peer) {
  connections_[id] = {std::string(peer), options_.now_ns()};
}

void Worker::came(ConnectionId id, std::string_view frame) {
  Client* const known = connections_.at(id).client;
  const auto client = known ? known : greet(id, frame);
  if (!client) return refuse(id, client.error());
  if (const auto received = receive(**client, frame); !received) {
    const LinkEnd& end = received.error();
    if (end.kind == LinkEnd::Kind::bye) close(std::exchange((*client)->connection, 0));
    return forget(**client, end.kind == LinkEnd::Kind::bye ? "it ended the connection" : "refused: " + end.why);
  }
  if (known) {
    flush(*known);
  } else {
    options_.log("link", (*client)->text() + " is connected");
    if (options_.make_multiplexer && !(*client)->multiplexer)
      (*client)->multiplexer = options_.make_multiplexer((*client)->key, (*client)->link, sender_to(**client));
    report(**client);
    share_slots();
  }
  while (held_bytes() > options_.held_bytes_max)
    forget(*std::ranges::max_element(clients_, {}, &Client::held_bytes),
           "refused: its messages and code exceed the agent's --memory");
}

std::expected<Worker::Client*, std::string> Worker::greet(ConnectionId id, std::string_view hello) {
  const auto incarnation = Link::incarnation_in(hello);
  if (!incarnation) return std::unexpected("its first frame is not a hello");
  Connection& connection = connections_.at(id);
  auto client = std::ranges::find_if(
      clients_, [&](const Client& each) { return each.key == connection.key && each.incarnation == *incarnation; });
  if (client == clients_.end()) {
    const auto roles = options_.roles_of(connection.key);  // its connection may be older than its removal
    if (!roles) return std::unexpected("it does not admit this key: run `m31d status` on that machine");
    if (std::ranges::count(clients_, connection.key, &Client::key) >= clients_max)
      return std::unexpected("the agent already serves " + std::to_string(clients_max) + " shells with this key");
    Link link(random_() | 1, options_.name, options_.limits, /*accepts_other_builds=*/true);
    client = clients_.insert(client, {connection.key, *incarnation, std::move(link)});
    client->roles = *roles;
    client->executor = options_.make_executor(
        connection.key, [send = sender_to(*client)](TurnResult result) { send(encode(std::move(result))); });
  }
  close(std::exchange(client->connection, id));
  client->link.opened(options_.now_ns());
  return connection.client = &*client;
}

std::expected<void, LinkEnd> Worker::receive(Client& client, std::string_view frame) {
  if (auto taken = client.link.came(frame, options_.now_ns()); !taken) return taken;
  while (const auto bytes = client.link.next_message()) {
    if (bytes->starts_with(Multiplexer::tag) && client.multiplexer && client.multiplexer->handle(*bytes)) continue;
    if (const std::string& other = client.link.other_build(); !other.empty() && !bytes->starts_with(Multiplexer::tag)) {
      const std::string mismatch = build_mismatch(options_.name, build_id(), client.link.peer_name(), other);
      return std::unexpected(LinkEnd{LinkEnd::Kind::refused, "turns need the same build, but " + mismatch});
    }
    auto message = decode_to_worker(*bytes);
    if (!message) return std::unexpected(LinkEnd{LinkEnd::Kind::refused, "a malformed message"});
    if (const auto* question = std::get_if<AskReport>(&*message)) {
      answer(client, *question);
      continue;
    }
    if (!(client.roles & run_role))
      return std::unexpected(LinkEnd{LinkEnd::Kind::refused, "its key lacks the role `run`"});
    if (std::holds_alternative<TurnOrder>(*message) &&
        client.executor->turns() >= std::size_t{slots_per_core} * options_.cores)
      return std::unexpected(LinkEnd{LinkEnd::Kind::refused, "it sent more turns than there are slots"});
    client.executor->handle(std::move(*message));
  }
  return {};
}

Multiplexer::Send Worker::sender_to(Client& client) {
  return [this, &client](std::string_view message) {
    client.link.send(message);
    flush(client);
  };
}

// The echo leaves first, so that the time to read the facts is not part of the round trip.
void Worker::answer(Client& client, const AskReport& question) {
  client.link.send(encode(Echo{question.asked_ns, client.link.take_receive_rate()}));
  flush(client);
  report(client);
}

// The key of an invitation has no role, and learns nothing about the machine.
void Worker::report(Client& client) {
  if (!options_.read_facts || client.roles == 0 || !client.link.other_build().empty()) return;
  MachineFacts facts = options_.read_facts();
  for (const Client& each : clients_)
    if (const std::size_t turns = each.executor->turns(); turns > 0)
      facts.shells.push_back({each.link.peer_name(), static_cast<std::uint32_t>(turns)});
  client.link.send(encode(MachineReport{encode_facts(std::move(facts))}));
}

void Worker::closed(ConnectionId id, std::string_view why) {
  Client* client = connections_.extract(id).mapped().client;
  if (!client) return options_.log("wire", "a connection ended before its hello: " + std::string(why));
  client->connection = 0;
  client->link.closed();
  if (client->key.empty()) return forget(*client, std::string(why));  // only over TCP does a link go on
  options_.log("link", client->text() + " is disconnected: " + std::string(why));
}

void Worker::share_slots() {
  const auto is_active = [now_ns = options_.now_ns()](const Client& client) { return now_ns < client.active_until_ns; };
  const auto active = static_cast<unsigned>(std::ranges::count_if(clients_, is_active));
  for (Client& client : clients_) {
    const unsigned share = is_draining_ || !(client.roles & run_role) || !client.link.other_build().empty()
                               ? 0
                               : std::max(1U, slots_per_core * options_.cores / (active + !is_active(client)));
    if (!client.offered && options_.terms && client.link.other_build().empty())
      client.link.send(encode(*options_.terms));
    if (std::exchange(client.offered, share) != share)
      client.link.send(
          encode(OfferSlots{static_cast<std::uint16_t>(options_.cores), static_cast<std::uint16_t>(share)}));
    flush(client);
  }
}

void Worker::flush(Client& client) {
  while (const auto frame = client.link.next_frame(options_.now_ns())) transport_.send(client.connection, *frame);
}

void Worker::refuse(ConnectionId id, const std::string& why) {
  options_.log("wire", "refused a connection: " + why);
  transport_.send(id, Link::bye(why));
  close(id);
}

void Worker::close(ConnectionId id) {
  if (connections_.erase(id)) transport_.close(id);
}

void Worker::forget(Client& client, const std::string& why) {
  options_.log("link", client.text() + " is gone: " + why);
  if (client.connection) transport_.send(client.connection, Link::bye(why));
  close(client.connection);
  clients_.remove_if([&](const Client& each) { return &each == &client; });
}

}  // namespace m31::runtime
