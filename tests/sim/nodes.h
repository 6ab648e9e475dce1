// What runs on the machines of a World: the real Coordinator and Worker, with fibrils that only count. A turn takes the
// state n to n + 1 and has the effect n, so the effects of a fibril have to be 0, 1, 2, .. whatever happens.
#pragma once

#include <memory>

#include "runtime/cluster/constellation/coordinator.h"
#include "runtime/cluster/constellation/worker.h"
#include "tests/sim/world.h"

namespace m31::sim {

struct Workload {
  std::size_t fibrils = 1, state_bytes_max = 1;
  unsigned cores = 1;
  std::uint64_t turn_ns_max = ms;
};

class Agent {
 public:
  Agent(World& world, Machine& machine, const runtime::EndpointOptions& options, const Workload& workload);
  bool is_idle() const { return worker_.held_bytes() == 0; }

 private:
  runtime::Worker worker_;
};

class Shell {
 public:
  // The agents are the first machines.
  Shell(World& world, Machine& machine, const runtime::EndpointOptions& options, const Workload& workload,
        std::size_t agents);

  void add_cell();
  void interrupt_some_fibril();
  void let_fibrils_end();
  bool is_done();  // its fibrils have ended, and all agents are ready
  void check();    // holds after every event
  std::uint64_t turns_taken() const { return turns_taken_; }

 private:
  struct Fibril {
    std::uint64_t state = 0, last_state = UINT64_MAX;
    runtime::TurnId turn = 0;
  };
  void hand_out();
  void take(Fibril& fibril, const runtime::TurnResult& result);
  void requeue(Fibril& fibril);

  World& world_;
  Machine& machine_;
  const Workload workload_;
  runtime::Coordinator coordinator_;
  std::vector<Fibril> fibrils_;
  std::deque<Fibril*> runnable_;
  std::size_t away_ = 0;
  shipping::Piece::Ptr last_cell_;
  std::uint64_t cells_ = 0, turns_taken_ = 0;
};

}  // namespace m31::sim
