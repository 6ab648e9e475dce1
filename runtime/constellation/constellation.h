// Constellation: the agents that a process is connected to, as its processors see them: a Coordinator on real
// transports, with a thread of its own so that no driver delays a heartbeat.
//
// Thread: any. One mutex guards it all, so a processor sends an order itself, without waking that thread. Callbacks run
// with the mutex held, and only post to a mailbox.
#pragma once

#include <atomic>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <set>
#include <thread>

#include "runtime/constellation/coordinator.h"
#include "runtime/wire/network.h"

namespace m31::runtime {

struct AgentInfo {
  WorkerStatus status;
  WorkerLoad load;
  std::uint64_t turns_run = 0;
};

class Constellation {
 public:
  Constellation(const std::vector<Address>& addresses, bool traces);
  ~Constellation();

  // Waits until each agent was tried once. Gives a sentence for each that is not ready.
  std::vector<std::string> await_agents();
  std::vector<AgentInfo> agents();
  std::size_t working_agents();
  std::string name_of(WorkerId worker);
  // As they were a moment ago; without the mutex.
  std::size_t slots() const { return slots_.load(std::memory_order_relaxed); }
  bool has_free_slot() const { return has_free_slot_.load(std::memory_order_relaxed); }

  // As the Dispatcher's.
  void add_cell(SessionId session, std::string cell);
  void forget(SessionId session);
  std::optional<Reservation> reserve(SessionId session, const TurnCost& cost);
  void start(TurnOrder order, Dispatcher::Done done);
  void recall(TurnId id);
  void withdraw(TurnId id);

  // Reserves when a slot is free, first come, first served; with nothing when no agent is left.
  using Granted = std::function<void(std::optional<Reservation>)>;
  void reserve_later(SessionId session, const TurnCost& cost, Granted granted);

  // For --trace=nodes: turns that were to go to an agent.
  struct {
    std::atomic<std::uint64_t> ran{0}, held_stream{0}, stayed{0}, lost{0};
  } turn_counts;

 private:
  struct Waiting {
    SessionId session;
    TurnCost cost;
    Granted granted;
  };
  class Update;  // holds the mutex, and ends with `settle`

  void add(const Address& address);
  void discover_local_agents();
  void tick();
  void settle();

  const bool traces_;
  std::mutex mutex_;
  std::condition_variable changed_;
  EventLoop loop_;
  Network network_;
  Coordinator coordinator_;
  std::vector<std::string> setup_errors_;
  bool discovers_ = false, is_stopping_ = false;
  std::set<WorkerId> discovered_;  // not missed when they are gone
  std::uint64_t ticks_ = 0;
  std::deque<Waiting> waiting_;
  std::atomic<std::size_t> slots_{0};
  std::atomic<bool> has_free_slot_{false};
  std::thread thread_;
};

}  // namespace m31::runtime
