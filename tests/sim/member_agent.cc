#include "tests/sim/member_agent.h"

#include <algorithm>

namespace m31::sim {

using namespace runtime;

namespace {

class IdleExecutor final : public Executor {
 public:
  void handle(ToWorker) override { throw Violation("an agent sent a turn"); }
  std::size_t turns() const override { return 0; }
  std::size_t held_bytes() const override { return 0; }
};

}  // namespace

MemberAgent::MemberAgent(const Surroundings& around, Machine& machine, KnownMembers& members)
    : around_(around),
      machine_(machine),
      members_(members),
      neighbours_(around.loop, machine, members,
                  {endpoint(), [this](const Key&, Service, const std::string&) { return serve(); },
                   [this](const Multiplexer& tunnels) { return worker_.is_connected(tunnels); }}),
      worker_(machine, worker_options()) {
  machine_.start(*this, nullptr);
  members_.take_change();
  neighbours_.follow_list(members_.self() != nullptr);
  tick();
}

EndpointOptions MemberAgent::endpoint() const {
  return {members_.list().all().at(members_.own_key()).name, [&world = around_.world] { return world.now_ns(); },
          around_.world.below(UINT64_MAX), around_.log};
}

WorkerOptions MemberAgent::worker_options() {
  const auto key_of = [this](std::string_view peer) {
    return around_.keys.at(std::stoul(std::string(peer.substr(peer.find(' ')))));
  };
  const auto roles_of = [this, key_of](std::string_view peer) {
    const Member* const member = members_.peer(key_of(peer));
    return member ? std::optional(member->roles) : std::nullopt;
  };
  const auto accept = [this, key_of](std::string_view peer, const Link&, Multiplexer::Send send) {
    Gossip& gossip = neighbours_.gossip();
    Gossip::Contact& contact = gossip.add({key_of(peer), Announcer::for_listener(true), [] { return Announcement(); }});
    Tunnels::Handlers handlers{[this](Service, const std::string&) { return serve(); },
                               [&](std::string_view notice) { return gossip.hear(contact, notice); }};
    const auto tunnels = std::make_shared<Tunnels>(around_.loop, false, std::move(send), std::move(handlers));
    contact.tunnels = tunnels;
    gossip.announce(contact);
    return tunnels;
  };
  return {endpoint(), 1,
          SIZE_MAX,   [](std::string_view, const Executor::Done&) { return std::make_unique<IdleExecutor>(); },
          roles_of,   accept};
}

Tunnels::Served MemberAgent::serve() {
  ++tunnels_served;
  return std::string();
}

void MemberAgent::tick() {
  ++ticks;
  tick_at_ns_ = UINT64_MAX;
  worker_.tick();
  neighbours_.tick();
  visitors_ = static_cast<std::size_t>(std::ranges::count_if(neighbours_.gossip().contacts(), [](const auto& contact) {
    return contact.describe_self && !contact.tunnels.expired();
  }));
  settle();
}

void MemberAgent::settle() {
  if (members_.take_change()) {
    neighbours_.follow_list(members_.self() != nullptr);
    worker_.check_roles();
  }
  neighbours_.settle();
  const std::uint64_t due_ns = neighbours_.next_tick_ns();
  if (due_ns >= tick_at_ns_) return;
  tick_at_ns_ = due_ns;
  machine_.after(due_ns - around_.world.now_ns(), [this, due_ns] {
    if (due_ns == tick_at_ns_) tick();
  });
}

void MemberAgent::opened(ConnectionId id, std::string_view peer) {
  events_of(id).opened(id, peer);
  settle();
}

void MemberAgent::came(ConnectionId id, std::string_view frame) {
  events_of(id).came(id, frame);
  settle();
}

void MemberAgent::closed(ConnectionId id, std::string_view why) {
  events_of(id).closed(id, why);
  settle();
}

}  // namespace m31::sim
