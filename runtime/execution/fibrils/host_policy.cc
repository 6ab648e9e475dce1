// The operations by which sys.policy and its planner fibrils hand a plan to placement.
#include "runtime/cluster/constellation/constellation.h"
#include "runtime/execution/fibrils/callback.h"
#include "runtime/execution/fibrils/host_steering.h"
#include "runtime/execution/inspect/survey.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/offloader.h"
#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {
namespace {

// The value is a List[(String, List[String])].
PlacementPolicy::Plan read_plan(vm::Slot entries) {
  PlacementPolicy::Plan plan;
  for (std::size_t i = 0; i < vm::list_count(entries); ++i) {
    const vm::Slot entry = vm::list_at(entries, i), nodes = vm::field_slot(entry, 1);
    std::vector<std::string>& names = plan[std::string(vm::text_of(vm::field_slot(entry, 0)))];
    for (std::size_t k = 0; k < vm::list_count(nodes); ++k) names.emplace_back(vm::text_of(vm::list_at(nodes, k)));
  }
  return plan;
}

// Without this, a turn would only follow the new plan after its checkpoint, or after its wait for a slot.
void apply_new_plan(Processor& here, SessionState& session) {
  if (!here.offloader()) return;
  session.node->constellation()->release_requests(session.id());
  const auto recall = [&session](Processor& processor) {
    for (FibrilRecord* fibril = processor.first_of(session); fibril; fibril = fibril->next)
      if (Offloader::is_away(*fibril)) processor.offloader()->recall_if_misplaced(*fibril);
    return 0;
  };
  survey<int>(here, session, recall, [](const std::vector<int>&) {});
}

}  // namespace

vm::HostStatus policy_operation(Processor& here, vm::HostCall& call, std::string_view operation) {
  FibrilRecord& caller = record_of(call.fibril);
  if (caller.sandbox && !caller.sandbox->only_slices())
    return call.raise(
        ErrorKind::denied,
        "sys.policy places the fibrils of a session or a slice, so another sandbox cannot use it; try `on:`");
  SessionState& session = *caller.part->session;
  const std::shared_ptr<PlacementPolicy> held = session.policies.of(caller.sandbox);
  PlacementPolicy& policy = *held;
  vm::Slot result = 0;
  if (operation == "sys.newPolicy") {
    result = policy.begin_next();
  } else if (operation == "sys.setPlanner") {
    policy.set_planner(call.args[0], std::make_shared<Callback>(caller, call.args[1], call.types[1]));
  } else if (operation == "sys.noPolicy") {
    policy.clear();
    apply_new_plan(here, session);
  } else if (policy.adopt(call.args[0], read_plan(call.args[1]))) {
    apply_new_plan(here, session);
  }
  return call.answer(result);
}

}  // namespace m31::runtime
