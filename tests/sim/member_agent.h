// MemberAgent: the part of m31d that keeps the list of members, on a simulated machine. The Worker, the Neighbours and
// the Tunnels are the real ones, and they are joined as in agent/agent_membership.cc.
#pragma once

#include "runtime/cluster/constellation/neighbours.h"
#include "runtime/cluster/constellation/worker.h"
#include "tests/sim/world.h"

namespace m31::sim {

class MemberAgent final : public runtime::Transport::Events {
 public:
  struct Surroundings {
    World& world;
    runtime::EventLoop& loop;              // It never runs, so a tunnel is only opened.
    const std::deque<runtime::Key>& keys;  // Each machine has one.
    runtime::Log log;
  };

  // The list stands for the file, so it outlives a restart.
  MemberAgent(const Surroundings& around, Machine& machine, runtime::KnownMembers& members);

  void settle();
  runtime::Neighbours& neighbours() { return neighbours_; }
  std::size_t link_count() const { return neighbours_.dialled_count() + visitors_; }
  std::uint64_t ticks = 0, tunnels_served = 0;

  void opened(ConnectionId id, std::string_view peer) override;
  void came(ConnectionId id, std::string_view frame) override;
  void closed(ConnectionId id, std::string_view why) override;

 private:
  runtime::EndpointOptions endpoint() const;
  runtime::WorkerOptions worker_options();
  runtime::Tunnels::Served serve();
  Events& events_of(ConnectionId id) { return id % 2 == 0 ? neighbours_.events() : worker_; }
  void tick();

  const Surroundings around_;
  Machine& machine_;
  runtime::KnownMembers& members_;
  runtime::Neighbours neighbours_;
  runtime::Worker worker_;
  std::size_t visitors_ = 0;
  std::uint64_t tick_at_ns_ = UINT64_MAX;
};

}  // namespace m31::sim
