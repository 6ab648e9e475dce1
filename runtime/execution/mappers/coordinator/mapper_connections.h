// MapperConnections: the coordinator's connections to the processes in which the mappers of one flow run on agents.
// Each has a tunnel of its own.
//
// A process holds a slot of its agent, so it counts in the agent's load, and is given up when the agent falls silent.
// It is ended when it has been idle for a while, or its agent is draining. The flow only learns that a mapper is lost.
//
// It is used on the I/O thread, apart from the functions that say otherwise.
#pragma once

#include <atomic>
#include <map>
#include <memory>

#include "kernel/vm/mapper_proxies.h"
#include "runtime/base/io/frame_stream.h"
#include "runtime/execution/depots/coordinator/depot_connections.h"
#include "runtime/execution/mappers/coordinator/flow_sharing.h"

namespace m31::runtime {

class MapperConnections : public std::enable_shared_from_this<MapperConnections> {
 public:
  using MapperId = vm::MapperProxies::MapperId;

  MapperConnections(IoThread& io, Constellation& constellation, std::shared_ptr<FlowSharing> sharing,
                    std::shared_ptr<DepotConnections> depots, SessionId session, bool uses_this_machine)
      : io_(io),
        constellation_(constellation),
        sharing_(std::move(sharing)),
        depots_(std::move(depots)),
        session_(session),
        uses_this_machine_(uses_this_machine) {}

  // These may be called on any thread. Each call of `want` has to be announced first.
  void announce_wish() { ++pending_; }
  bool is_starting() const { return pending_ > 0; }
  // Returns whether a holder's process has ended since the last call. Until it is replaced, its splits are fetched.
  bool has_lost_holder() { return has_lost_holder_.exchange(false); }

  // These are as for vm::MapperProxies.
  void join_with(std::shared_ptr<DepotConnections> table) { tables_.push_back(std::move(table)); }
  void begin(std::string job, std::weak_ptr<vm::MapperProxies::Events> events);
  void want(std::size_t mappers, bool sends_blocks);
  void send(MapperId id, vm::MapperProxies::Order order);
  void stop(MapperId id);
  void remove(MapperId id);
  void close();

 private:
  struct Agent {
    std::optional<bool> shares_files;
    unsigned processes = 0, failures = 0;
    SteadyTime retry_at;
    void note_failure();
  };
  struct Process {
    enum class State : std::uint8_t { starting, idle, busy, renewing } state = State::starting;
    Constellation::Working agent;
    std::optional<vm::HolderId> holder;
    TurnId slot = 0;
    std::unique_ptr<FrameStream> stream;
    SteadyTime since;  // It has been starting or idle since then.
    bool shares_files = false, is_leaving = false;
    // These are about the split that it is reading.
    std::uint64_t bytes = 0, sent_ns = 0;
    vm::TextRange texts;
    unsigned fetches = 0;  // So many are being read for it.
    bool is_range = false, has_depot = false;
    std::optional<vm::MapperProxies::Order> signed_order;  // It is sent again if its URLs have expired.
    std::uint64_t key_generation = 0;
    unsigned expiries = 0;
  };

  void recruit();
  bool start_process(const Constellation::Working& agent);
  bool launch(const Constellation::Working& agent, StartMapper request, std::optional<vm::HolderId> holder);
  void replace(MapperId id);
  void provide_tables(MapperId id, const Constellation::Working& agent);
  void on_ready(MapperId id, Process& process, const MapperReady& ready);
  void on_answer(MapperId id, std::optional<std::string> outcome);
  void on_unread(MapperId id, Process& process);
  void send_split(MapperId id, Process& process, vm::MapperProxies::Order order);
  static void order_reading(const Process& process, ReadSplit split);
  void send_rows(Process& process, vm::MapperProxies::Order order);
  void on_fetch(MapperId id, Process& process, FetchBytes fetch);
  void on_frame(MapperId id, std::string_view frame);
  void keep_ticking();
  void tell_tick();

  IoThread& io_;
  Constellation& constellation_;
  const std::shared_ptr<FlowSharing> sharing_;
  const std::shared_ptr<DepotConnections> depots_;
  const SessionId session_;
  const bool uses_this_machine_;
  std::atomic<std::size_t> pending_{0};  // This counts the wishes on their way, and the processes that are starting.
  std::atomic<bool> has_lost_holder_{false};

  std::vector<std::shared_ptr<DepotConnections>> tables_;
  std::string job_;
  std::string code_;
  std::weak_ptr<vm::MapperProxies::Events> events_;
  std::size_t wanted_ = 0;
  bool sends_blocks_ = false, has_sample_ = false, is_ticking_ = false;
  std::map<WorkerId, Agent> agents_;
  std::map<MapperId, Process> processes_;
  MapperId last_id_ = 0;
};

}  // namespace m31::runtime
