// PlacementPolicy: the policy of a session or a slice (sys.policy), and its latest plan, which lists nodes for each
// function.
//
// No turn waits for the policy. When a turn finds the plan old, it starts a planner fibril and goes by the old plan. So
// a session without work has no planner, which would hide a deadlock.
//
// Thread: any.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace m31::runtime {

class Callback;
class Processor;
class Sandbox;
struct FibrilRecord;

class PlacementPolicy {
 public:
  using Plan = std::map<std::string, std::vector<std::string>, std::less<>>;

  bool is_set() const { return is_set_.load(std::memory_order_relaxed); }
  // Each policy has a number, so that a late plan of an earlier one is ignored. The old plan holds until a new one
  // comes.
  std::uint64_t begin_next();
  void set_planner(std::uint64_t number, std::shared_ptr<Callback> planner);
  void clear();                                 // Placement is automatic again. Only a processor may call it.
  bool adopt(std::uint64_t number, Plan plan);  // Returns whether the nodes of a function have changed.

  // Returns the nodes for a fibril, or none if there is no plan for it. It starts a planner if one is due.
  std::vector<std::string> nodes_for(Processor& processor, const FibrilRecord& fibril);

 private:
  std::atomic<bool> is_set_{false};
  std::mutex mutex_;  // It guards the rest.
  std::shared_ptr<Callback> planner_;
  Plan plan_;
  std::uint64_t number_ = 0, number_of_plan_ = 0;
  std::uint32_t planners_ = 0;
  std::uint64_t asked_ns_ = 0, unanswered_since_ns_ = 0;
};

// The policies of one session: its own, and those that its slices have set.
class PlacementPolicies {
 public:
  // Returns the policy that code in this slice sets, or that of the session for null. It makes one if there is none.
  std::shared_ptr<PlacementPolicy> of(Sandbox* slice);
  // Returns the innermost policy that is set for code in this sandbox, or null.
  std::shared_ptr<PlacementPolicy> governing(const Sandbox* innermost);
  void clear();  // Only a processor may call it.

 private:
  struct OfSlice {
    std::shared_ptr<Sandbox> slice;
    std::shared_ptr<PlacementPolicy> policy;
  };

  const std::shared_ptr<PlacementPolicy> of_session_ = std::make_shared<PlacementPolicy>();
  std::atomic<bool> has_slices_{false};
  std::mutex mutex_;  // It guards the rest.
  std::map<const Sandbox*, OfSlice> of_slices_;
};

}  // namespace m31::runtime
