// Offloader: how a fibril leaves a processor for one turn on an agent, and comes back
// (runtime/cluster/constellation/README.md).
//
//   runnable ──► offloaded: waits for a slot, then for the result ──► runnable: takes the result, whole, in place of a
//   slice
//
// Then the call that the fibril stands at is made here, as for one that never left.
// Thread: the one that drives the processor.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <unordered_map>

#include "runtime/base/concurrency/polling.h"
#include "runtime/execution/fibrils/fibril_record.h"
#include "runtime/execution/fibrils/offload_record.h"
#include "runtime/execution/groups/group_turn.h"
#include "runtime/session.h"

namespace m31::runtime {

class Constellation;
struct AwayTurn;

class Offloader {
 public:
  static void install(Processor& processor, Constellation& agents);
  Offloader(Processor& processor, Constellation& constellation, Place place)
      : processor_(processor), constellation_(constellation), place_(place), groups_(processor, constellation, place) {}

  // Before each slice: the fuel that it gets here; 0: there is none, and the fibril is taken care of.
  std::int64_t before_slice(FibrilRecord& fibril);

  // In place of sleeping, while a result is due soon. True: the processor has something to do.
  bool poll_for_result();

  Groups& groups() { return groups_; }

  static bool is_away(const FibrilRecord& fibril);  // or its result is not taken yet
  // Returns a few words on why the fibril does not run on agents, or "" if nothing keeps it here.
  std::string_view why_stays(const FibrilRecord& fibril) const;

  // Makes a change of its anchor or wishes take effect now, in whatever state it is. REQUIRES: it has a migration.
  void place_anew(FibrilRecord& fibril);

  // The rest REQUIRES: the fibril is offloaded; `recall`: that it is away.
  void withdraw(FibrilRecord& fibril);  // it is as before its turn, and in no queue
  // `then` is called once: when its present state is here, or has not come soon enough.
  void recall(FibrilRecord& fibril, std::function<void()> then);
  void recall_if_misplaced(FibrilRecord& fibril);  // after a change of the plan; REQUIRES: it is away
  bool withdraw_to_kill(FibrilRecord& fibril);     // false: not yet; Processor::kill will be called again

 private:
  static constexpr std::uint64_t stay_ns_min = 1'000'000;

  bool sleeps_on(FibrilRecord& fibril);
  TurnCost cost_of(FibrilRecord& fibril);
  bool try_to_leave(FibrilRecord& fibril);
  Steering steering_of(FibrilRecord& fibril);
  void stay_for_now(FibrilRecord& fibril, const TurnCost& cost);
  void report_immobile(FibrilRecord& fibril, std::string_view reason);
  void wait_for_slot(FibrilRecord& fibril, const TurnCost& cost, const Steering& steering, NodeChoice::Rule rule);
  bool may_use(FibrilRecord& fibril, WorkerId worker);
  bool leave(FibrilRecord& fibril, const Reservation& slot);
  void trace_departure(FibrilRecord& fibril, const Reservation& slot);
  bool may_call_there(FibrilRecord& fibril);
  NodeCalls node_calls(const FibrilRecord& fibril, std::optional<WorkerId> worker);
  TurnOrder order_for(const FibrilRecord& fibril, const Reservation& slot);
  void on_result(const std::shared_ptr<PendingCall>& call, TurnResult result);
  AwayTurn away_turn_of(FibrilRecord& fibril, const TurnResult& result, const Reservation& slot);
  void take_result(FibrilRecord& fibril, const TurnResult& result, const Reservation& slot);
  void report_turn(FibrilRecord& fibril, const AwayTurn& turn, const TurnResult& result, TurnEnd end);
  TurnEnd apply(FibrilRecord& fibril, const TurnResult& result, WorkerId worker);
  TurnEnd refuse(FibrilRecord& fibril, WorkerId worker, const std::string& problem);
  void learn_costs(FibrilRecord& fibril, const TurnResult& result, const Reservation& slot);
  void keep_here(FibrilRecord& fibril, TurnEnd why, std::uint64_t wasted_ns);
  void give_back_slot(FibrilRecord& fibril);
  // ---- offloader_groups.cc
  static bool is_to_end(const FibrilRecord* fibril);
  TurnEnd read_group(FibrilRecord& leader, GroupTurn& group, const TurnResult& result, WorkerId worker);
  void take_group_result(FibrilRecord& leader, const TurnResult& result, const Reservation& slot);
  void give_up_group(FibrilRecord& leader, TurnEnd why, std::uint64_t wasted_ns);

  Processor& processor_;
  Constellation& constellation_;
  const Place place_;
  Groups groups_;
  Polling polling_{turn_polling_ns_max};
  // How long the last first turn of a function computed. Pointers are compared, never followed.
  std::unordered_map<const core::FnInstance*, std::uint64_t> first_turn_ns_;
  std::unordered_map<WorkerId, NodeCalls> node_calls_;  // What an agent is to the shell does not change.
};

}  // namespace m31::runtime
