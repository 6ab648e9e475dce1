#include "runtime/execution/scheduler/placement_policy.h"

#include <utility>

#include "runtime/execution/fibrils/callback.h"
#include "runtime/execution/fibrils/new_fibril.h"
#include "runtime/execution/fibrils/offload_record.h"
#include "runtime/execution/inspect/work.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/sandbox_accounting.h"
#include "runtime/execution/scheduler/session_state.h"
#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {
namespace {

// A function that the plan does not know yet is asked about sooner.
constexpr std::uint64_t plan_every_ns = 250'000'000, plan_for_new_ns = 20'000'000, plan_valid_ns = 5'000'000'000;
constexpr std::size_t planned_functions_max = 10'000;

void start_planner(Processor& processor, const FibrilRecord& cause, Callback& planner, std::uint32_t number) try {
  SessionState& session = *cause.part->session;
  Sandbox* const slice = planner.sandbox();
  if (slice && (slice->over() || slice->try_charge(Resource::fibrils, 1))) return;
  const bool has_room = session.fibril_limit.has_room_beyond(session.fibrils.fetch_add(1, std::memory_order_relaxed));
  Unborn child(session, slice);
  if (!has_room) return;
  child.vm = planner.make_call();
  // The policy keeps working after the cell that set it has been stopped.
  const bool is_stopped = planner.cell()->is_stopped.load() || planner.cell()->generation < session.oldest_alive.load();
  FibrilRecord& fibril =
      *processor.make_record(child.born(), session, is_stopped ? cause.cell : planner.cell(),
                             child_id(~session.incarnation_low + (slice ? slice->identity() : 0), number));
  fibril.instance = planner.instance();
  fibril.is_hidden = true;
  if (slice) SandboxAccounting(fibril).enter(*slice);
  offload_of(fibril).wishes.anchor = own_node_name;
  processor.make_runnable(fibril);
} catch (const std::bad_alloc&) {
  return;  // The last plan stays.
}

}  // namespace

std::uint64_t PlacementPolicy::begin_next() {
  const std::lock_guard lock(mutex_);
  return ++number_;
}

void PlacementPolicy::set_planner(std::uint64_t number, std::shared_ptr<Callback> planner) {
  const std::lock_guard lock(mutex_);
  if (number != number_) return;
  planner_.swap(planner);
  asked_ns_ = unanswered_since_ns_ = monotonic_ns();
  is_set_.store(true);
}

void PlacementPolicy::clear() {
  std::shared_ptr<Callback> planner;  // It is destroyed after the lock is released.
  const std::lock_guard lock(mutex_);
  planner_.swap(planner);
  plan_.clear();
  ++number_;
  is_set_.store(false);
}

bool PlacementPolicy::adopt(std::uint64_t number, Plan plan) {
  const std::lock_guard lock(mutex_);
  if (number != number_) return false;
  unanswered_since_ns_ = 0;
  // A function whose fibrils are short may have none just now, so it keeps its nodes.
  if (std::exchange(number_of_plan_, number) == number && plan_.size() < planned_functions_max)
    plan.insert(plan_.begin(), plan_.end());
  plan_.swap(plan);
  return plan != plan_;
}

std::vector<std::string> PlacementPolicy::nodes_for(Processor& processor, const FibrilRecord& fibril) {
  const std::string function = work_name_of(fibril);
  std::unique_lock lock(mutex_);
  const std::uint64_t now_ns = monotonic_ns();
  if (unanswered_since_ns_ != 0 && now_ns - unanswered_since_ns_ > plan_valid_ns) plan_.clear();
  const auto planned = plan_.find(function);
  std::vector<std::string> nodes = planned == plan_.end() ? std::vector<std::string>() : planned->second;
  const bool is_new = planned == plan_.end() && unanswered_since_ns_ == 0;
  if (!planner_ || now_ns - asked_ns_ < (is_new ? plan_for_new_ns : plan_every_ns)) return nodes;
  asked_ns_ = now_ns;
  if (unanswered_since_ns_ == 0) unanswered_since_ns_ = now_ns;
  const std::shared_ptr<Callback> planner = planner_;
  const std::uint32_t number = planners_++;
  lock.unlock();
  start_planner(processor, fibril, *planner, number);
  return nodes;
}

std::shared_ptr<PlacementPolicy> PlacementPolicies::of(Sandbox* slice) {
  if (!slice) return of_session_;
  std::vector<OfSlice> unused;  // They are destroyed after the lock is released.
  const std::lock_guard lock(mutex_);
  if (const auto found = of_slices_.find(slice); found != of_slices_.end()) return found->second.policy;
  // Nothing can run in a slice any more that only this table and its own planner hold.
  for (const auto& [key, each] : of_slices_)
    if (each.slice->holders() == (each.policy->is_set() ? 2 : 1)) unused.push_back(each);
  for (const OfSlice& each : unused) of_slices_.erase(each.slice.get());
  has_slices_.store(true);
  return of_slices_.emplace(slice, OfSlice{hold(*slice), std::make_shared<PlacementPolicy>()}).first->second.policy;
}

std::shared_ptr<PlacementPolicy> PlacementPolicies::governing(const Sandbox* innermost) {
  if (innermost && has_slices_.load(std::memory_order_relaxed)) {
    const std::lock_guard lock(mutex_);
    for (const Sandbox* sandbox = innermost; sandbox; sandbox = sandbox->parent())
      if (const auto found = of_slices_.find(sandbox); found != of_slices_.end() && found->second.policy->is_set())
        return found->second.policy;
  }
  return of_session_->is_set() ? of_session_ : nullptr;
}

void PlacementPolicies::clear() {
  of_session_->clear();
  std::map<const Sandbox*, OfSlice> ended;  // They are destroyed after the lock is released.
  const std::lock_guard lock(mutex_);
  ended.swap(of_slices_);
}

}  // namespace m31::runtime
