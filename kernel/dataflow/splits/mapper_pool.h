// MapperPool: the coordinator's list of the mappers of one flow, here and on agents, and the attempts that wait for
// one. It carries out the orders of a SplitSchedule. Mappers here run as jobs on the host's threads, and give their
// thread up now and then, so that a function that never returns holds up no other flow.
//
// The public functions are for the owner. Jobs that are still queued keep this object alive, but not its mappers.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <shared_mutex>

#include "kernel/dataflow/splits/mapper.h"
#include "kernel/dataflow/splits/split_schedule.h"
#include "kernel/vm/flow_threads.h"
#include "kernel/vm/mapper_proxies.h"

namespace m31::dataflow {

class MapperPool final : public vm::MapperProxies::Events, public std::enable_shared_from_this<MapperPool> {
 public:
  MapperPool(vm::FlowThreads& threads, const FlowJob& job) : threads_(threads), job_(job) {}

  void add(std::unique_ptr<Mapper> mapper);
  void add_agents(std::shared_ptr<vm::MapperProxies> agents, std::string job);
  // A mapper that has run out of memory does not count.
  struct Counts {
    std::size_t here = 0, sharing = 0, others = 0;
    std::size_t all() const { return here + sharing + others; }
  };
  Counts counts();

  void submit(std::shared_ptr<Attempt> attempt, SplitSchedule::Reach farthest, std::uint64_t expected_ns);
  void submit_held(std::shared_ptr<Attempt> attempt, vm::HolderSet holders, std::uint64_t expected_ns);
  void cancel(Attempt& attempt);
  bool is_done(const Attempt& attempt);
  // Calls `wake` once, on any thread and perhaps at once, when the attempt is done or a mapper has come or gone. With
  // null in place of an attempt, it waits until no mapper is starting on an agent.
  void wake_after(const Attempt* attempt, std::function<void()> wake);
  // Cancels everything, and returns when no mapper here runs any more, which takes about a millisecond.
  // Returns the first failure of the program on each agent, once.
  std::vector<std::string> take_program_failures();
  void close();

 private:
  using MapperId = SplitSchedule::MapperId;
  using Lock = std::unique_lock<std::mutex>;
  struct Worker {
    enum class State : std::uint8_t { idle, running, waiting };
    MapperId id = 0;
    std::unique_ptr<Mapper> mapper;
    std::shared_ptr<Attempt> next;          // It has been given this one, and has not begun it.
    std::uint64_t began_ns = 0, bytes = 0;  // These are about the split that it is reading.
    State state = State::idle;
    bool is_reading = false, was_woken = false;
  };
  // A mapper, here or on an agent, has been given this attempt and has not finished it.
  struct Task {
    std::shared_ptr<Attempt> attempt;
    std::uint64_t metered_ns = 0;
    bool is_paused = false;
  };

  void joined(MapperId mapper, bool shares_files) override;
  void joined_at(MapperId mapper, vm::HolderId holder) override;
  bool answered(MapperId mapper, std::optional<std::string> outcome) override;
  void lost(MapperId mapper) override;
  void tick() override;

  SplitSchedule::Ticket open(std::shared_ptr<Attempt> attempt);
  void settle(Lock& lock, bool has_count_changed = false);
  void carry_out(const SplitSchedule::Order& order);
  void pause(MapperId mapper, std::string carry);
  void resume_mappers();
  bool gives_up_starved_attempt();
  void give_up(SplitSchedule::Ticket ticket);
  void complete(SplitSchedule::Ticket ticket, Outcome outcome);
  bool meter_agents();
  void start(Worker& worker);
  void wake(Worker& worker);
  void work(Worker& worker);
  bool begin_attempt(Worker& worker);
  bool goes_on_after(Worker& worker, Mapper::Progress progress);

  vm::FlowThreads& threads_;
  const FlowJob& job_;         // It is gone after close.
  std::shared_mutex running_;  // Each job shares it while it touches a mapper.
  std::mutex mutex_;           // It guards all below, and is_done of the attempts.
  std::deque<Worker> workers_;
  std::shared_ptr<vm::MapperProxies> agents_;
  SplitSchedule schedule_;
  std::map<SplitSchedule::Ticket, std::shared_ptr<Attempt>> open_;
  std::map<MapperId, Task> tasks_;
  SplitSchedule::Ticket last_ticket_ = 0;
  std::optional<SplitSchedule::Ticket> awaited_;
  std::function<void()> wake_owner_;
  bool is_closed_ = false;
  std::set<std::string> failing_nodes_;
  std::vector<std::string> program_failures_;
};

}  // namespace m31::dataflow
