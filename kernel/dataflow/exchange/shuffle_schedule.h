// ShuffleSchedule: the decisions of one stage of an exchange.
//
// Parcels arrive in rounds. Those that a depot gets in one round form a lot, which is sealed when the round ends. A
// task needs a range of keys from every lot, so tasks only start while all parcels are in sealed lots. If a depot is
// lost, a further round makes its parcels again, and the unfinished ranges of its tasks wait for other depots.
//
// It is pure: it receives events and returns orders. The simulator runs it with a thousand depots.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <variant>
#include <vector>

#include "kernel/vm/depot_proxies.h"

namespace m31::dataflow {

using LotId = std::uint64_t;
using TaskId = std::uint64_t;
using ParcelNumber = std::uint64_t;

// The keys of a stage are mapped to numbers, such as their hashes.
struct KeySpan {
  std::uint64_t from = 0, to = 0;
  auto fields() { return std::tie(from, to); }
};

enum class TaskEnd : std::uint8_t {
  finished,
  stalled,  // A lot could not be fetched.
  unable,   // The depot cannot run the job.
  last = unable
};

class ShuffleSchedule {
 public:
  struct Work {
    KeySpan keys;
    bool is_for_owner = false;  // The owner wants the records themselves, so the depot beside it gathers them.
  };

  void add_depot(vm::DepotId depot, unsigned cores);  // See DepotProxies::Event.
  void remove_depot(vm::DepotId depot);

  // ---- parcels. The first round is open from the start.
  // Returns nothing if the depot is gone. The parcel then counts as lost.
  std::optional<LotId> place(ParcelNumber parcel, vm::DepotId depot);
  void end_round();
  bool is_in_round() const { return is_in_round_; }
  bool sealed(vm::DepotId depot, LotId lot);  // Returns false unless that was due.
  bool is_sealed() const { return !is_in_round_ && unsealed_.empty(); }
  bool is_whole() const { return is_sealed() && lost_.empty(); }
  void keep_whole() { is_kept_whole_ = true; }  // Lost parcels are made again even if no task needs them.
  const std::map<LotId, vm::DepotId>& lots() const { return lots_; }
  std::uint64_t version() const { return version_; }  // It changes with the lots.

  // ---- tasks
  // Returns into how many tasks so many bytes should be divided, if each should have at most `task_bytes`.
  std::uint64_t task_count(std::uint64_t bytes, std::uint64_t task_bytes) const;
  void add(Work work, std::optional<vm::DepotId> near = {});  // If that depot can run tasks, the work waits for it.
  // A task has a result for its keys up to `to`. Returns them, unless the task was cancelled or this is impossible.
  std::optional<KeySpan> advanced(vm::DepotId depot, TaskId task, std::uint64_t to);
  void ended(vm::DepotId depot, TaskId task, TaskEnd how);
  void cancel_work();
  bool has_work() const { return has_waiting_work() || wanted_tasks_ > 0; }
  std::size_t running_tasks() const { return wanted_tasks_; }
  bool is_stuck() const { return is_stuck_; }  // No depot is left that can do the work.

  struct Seal {
    vm::DepotId depot;
    LotId lot;
  };
  struct Repeat {                       // This opens a round.
    std::vector<ParcelNumber> parcels;  // They are sorted.
  };
  struct Start {
    vm::DepotId depot;
    TaskId task;
    Work work;
  };
  struct Cancel {
    vm::DepotId depot;
    TaskId task;
  };
  using Order = std::variant<Seal, Repeat, Start, Cancel>;
  std::optional<Order> next_order();  // It has to be asked after each event until it returns nothing.

 private:
  struct Task {
    Work work;
    std::uint64_t version = 0;
    bool is_cancelled = false;
  };
  struct Depot {
    unsigned cores = 0;
    std::optional<LotId> open_lot;
    std::vector<ParcelNumber> parcels;
    std::map<TaskId, Task> tasks;
    std::deque<KeySpan> near;
  };
  bool has_waiting_work() const { return !waiting_.empty() || !for_owner_.empty() || near_count_ > 0; }
  Task* find(vm::DepotId depot, TaskId task);
  void take_back(const Task& task);
  void set_cores(vm::DepotId depot, unsigned cores);
  Start start(vm::DepotId depot, bool is_for_owner);

  std::map<vm::DepotId, Depot> depots_;
  std::set<vm::DepotId> idle_;  // These have a free core.
  std::set<vm::DepotId> idle_with_work_;
  vm::DepotId last_chosen_ = 0;
  std::map<LotId, vm::DepotId> lots_;
  std::set<LotId> unsealed_;
  std::vector<ParcelNumber> lost_;
  std::deque<KeySpan> waiting_, for_owner_;
  std::deque<Order> orders_;
  std::uint64_t last_id_ = 0, version_ = 1, cores_ = 0;
  std::size_t wanted_tasks_ = 0, near_count_ = 0;
  bool is_in_round_ = true, is_stuck_ = false, is_unable_here_ = false, is_kept_whole_ = false;
};

}  // namespace m31::dataflow
