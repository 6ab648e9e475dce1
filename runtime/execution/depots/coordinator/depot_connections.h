// DepotConnections: the coordinator's connections to the depots of one exchange. It starts them, notices when one is
// lost, and relays between those that cannot reach each other.
//
// It is used on the I/O thread, apart from the functions that say otherwise.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <set>

#include "runtime/base/io/io_thread.h"
#include "runtime/cluster/constellation/constellation.h"
#include "runtime/execution/depots/depot_messages.h"

namespace m31::runtime {

class DepotConnections : public std::enable_shared_from_this<DepotConnections> {
 public:
  // These four may be called on any thread.
  DepotConnections(IoThread& io, Constellation& constellation, SessionId session, std::shared_ptr<Slice> slice);
  const std::string& flow() const { return flow_; }  // See depot::Opening.
  // This is vm::MapperProxies::open_depots. Unless it `works_here`, that depot only runs the tasks that no other can.
  std::shared_ptr<vm::DepotProxies> open(const depot::Means& here, bool works_here);
  static std::shared_ptr<DepotConnections> behind(vm::DepotProxies& proxies);

  // Only agents that pass all of these tests have a depot from now on.
  using Admission = std::function<bool(const Constellation::Working&)>;
  void confine(Admission admission);
  bool admits(const Constellation::Working& agent) const;
  // Starts a depot on this agent unless it has one. Calls `then`, perhaps at once, with whether one is ready.
  void provide(const Constellation::Working& agent, std::function<void(bool)> then);

 private:
  class Proxies;
  using Event = vm::DepotProxies::Event;
  struct Depot {
    Constellation::Working agent;
    std::unique_ptr<FrameStream> stream;
    bool has_joined = false;
    std::vector<std::function<void(bool)>> waiting;
    std::set<std::pair<vm::DepotId, std::uint64_t>> questions;  // It has not answered these of other depots.
    std::map<std::uint64_t, std::function<void(std::string)>> lookups;
    unsigned silent_beats = 0;
    std::size_t held_bytes = 0;  // While this changes, a large frame is on its way.
  };
  struct Agent {
    vm::DepotId depot = 0;
    unsigned starts = 0;
  };

  void connect(vm::DepotId id, Fd socket, const Constellation::Working& agent);
  void on_frame(vm::DepotId id, std::string_view frame);
  void look_up(std::string_view lookup, std::function<void(std::string)> answered);
  void relay(vm::DepotId from, depot::Letter letter);
  void send(vm::DepotId to, const depot::Letter& letter);
  void remove(vm::DepotId id, const std::string& why);
  void keep_watching();
  void close();
  void announce(std::optional<Event> event);  // Any thread.

  IoThread& io_;
  Constellation& constellation_;
  const SessionId session_;
  const std::shared_ptr<Slice> slice_;
  const std::string flow_;
  bool was_opened_ = false;
  KeyPair keys_;
  ChildProcess here_;
  std::map<vm::DepotId, Depot> depots_;
  std::map<WorkerId, Agent> agents_;
  std::vector<Admission> admissions_;
  std::uint64_t last_lookup_ = 0;
  vm::DepotId last_id_ = vm::depot_here;

  std::mutex mutex_;  // It guards the rest.
  std::vector<Event> events_;
  std::function<void()> wake_;
};

}  // namespace m31::runtime
