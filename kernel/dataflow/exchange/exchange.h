// Exchange: what the stages of one pipeline share. It knows the depots, and passes their reports on to the stages.
//
// Like everything in this folder, it is used by the owner alone.
#pragma once

#include <map>
#include <memory>

#include "kernel/dataflow/exchange/depot_orders.h"
#include "kernel/vm/flow_budget.h"

namespace m31::dataflow {

class Shuffle;

class Exchange {
 public:
  // `budget` is null outside of sandboxes.
  Exchange(std::shared_ptr<vm::DepotProxies> depots, std::shared_ptr<vm::FlowBudget> budget)
      : depots_(std::move(depots)), budget_(std::move(budget)) {}

  depot::StageId add(Shuffle& stage);
  void remove(depot::StageId stage) { stages_.erase(stage); }
  const std::map<vm::DepotId, unsigned>& cores() const { return cores_; }
  const std::string& agent_of(vm::DepotId depot) const { return agents_.at(depot); }  // It is empty for the one here.

  void take_events();
  const std::string& failure() const { return failure_; }  // It is empty unless the depot here is lost.
  vm::DepotProxies& depots() const { return *depots_; }
  vm::FlowBudget* budget() const { return budget_.get(); }

 private:
  void take_report(vm::DepotId from, std::string_view bytes);

  const std::shared_ptr<vm::DepotProxies> depots_;
  const std::shared_ptr<vm::FlowBudget> budget_;
  std::map<vm::DepotId, unsigned> cores_;
  std::map<vm::DepotId, std::string> agents_;
  std::map<depot::StageId, Shuffle*> stages_;
  depot::StageId last_stage_ = 0;
  std::string failure_;
};

}  // namespace m31::dataflow
