// Neighbours: the links that the agent of a member dials to other members. It keeps those that the Rings choose, dials
// others when there is work for them, and hangs up on them after a while.
//
// If a member cannot be dialled, because it has no port or is behind a firewall, it is summoned: the Gossip carries the
// request to it, and it dials back. The class is pure, but for its Transport and Tunnels.
#pragma once

#include "runtime/cluster/constellation/coordinator.h"
#include "runtime/cluster/constellation/gossip.h"
#include "runtime/cluster/constellation/rings.h"

namespace m31::runtime {

struct NeighbourOptions : EndpointOptions {
  std::function<Tunnels::Served(const Key& by, Service, const std::string& argument)> serve;
  std::function<bool(const Multiplexer&)> is_connected;  // This is asked about a link that the other side has dialled.
};

class Neighbours {
 public:
  Neighbours(EventLoop& loop, Transport& transport, KnownMembers& members, NeighbourOptions options);

  Transport::Events& events() { return coordinator_; }
  Gossip& gossip() { return gossip_; }
  void follow_list(bool is_member_agent);  // This has to be called after each change of the list.
  // Returns a tunnel to the agent of a member. It is closed if there is no link within the patience.
  Fd open(const Key& member, Service service, std::string_view argument, std::uint64_t patience_ns);
  void tick();
  void settle();  // This has to be called after each batch of events.
  std::uint64_t next_tick_ns() const;
  void say_bye() { coordinator_.say_bye(); }
  std::size_t dialled_count() const;
  std::size_t held_bytes() const;

 private:
  struct Neighbour {
    WorkerId worker = 0;
    std::shared_ptr<Tunnels> tunnels;
    Gossip::Contact* contact = nullptr;
    std::string address;  // It is empty unless the member is being dialled.
    bool is_lost = false;
    std::uint64_t kept_until_ns = 0;
  };
  struct Request {  // This is a tunnel that waits for a link.
    Key member{};
    Service service = Service::relayed;
    std::string argument;
    Fd socket;
    bool awaits_dial = false;
    std::uint64_t summons_at_ns = 0, ends_ns = 0;
  };

  Neighbour& neighbour(const Member& member);
  Neighbour* keep(const Key& member);  // It is null if the member has no port.
  void dial(Neighbour& neighbour, const Member& member);
  void hang_up(Neighbour& neighbour);
  void choose_links();
  std::shared_ptr<Tunnels> link_with(const Key& member) const;
  bool advance(Request& request);  // Returns whether it still waits.
  bool summon(const Member& member);
  void send_summons();

  EventLoop& loop_;
  KnownMembers& members_;
  const NeighbourOptions options_;
  std::mt19937_64 random_;
  Coordinator coordinator_;
  Gossip gossip_;
  Rings rings_;
  bool is_member_agent_ = false;
  std::map<Key, Neighbour> neighbours_;
  std::list<Request> requests_;
  std::map<Key, std::uint64_t> summoned_ns_;
  std::vector<std::uint64_t> unsent_marks_;
  std::uint64_t next_summons_ns_ = 0;
};

}  // namespace m31::runtime
