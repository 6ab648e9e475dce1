#include "runtime/execution/turns/run_turn.h"

#include <algorithm>

#include "kernel/base/memory.h"
#include "kernel/vm/distant_streams.h"
#include "runtime/base/concurrency/event_count.h"
#include "runtime/cluster/offload/placement.h"
#include "runtime/cluster/offload/turn_state.h"
#include "runtime/execution/turns/turn_group.h"
#include "runtime/execution/turns/turn_limits.h"

namespace m31::runtime {

namespace {

constexpr std::uint64_t poll_every_ns = 1'000'000;
// A group that cannot be written keeps others waiting for no longer.
constexpr std::uint64_t unwritable_group_ns_max = 200'000'000;
constexpr std::uint64_t conversion_ns_max = 25'000'000;

class RunningTurn {
 public:
  RunningTurn(const TurnOrder& order, const std::function<TurnRequest()>& poll, const TurnHost::AskNode& ask_node)
      : order_(order),
        poll_(poll),
        host_(
            order, [this] { return is_stopped(); },
            [this, &ask_node](const TurnCall& call) { return ask(ask_node, call); }) {}

  TurnEnd run(vm::FindCode find_code, void* code, TurnResult& result) {
    const std::uint64_t received_ns = monotonic_ns();
    if (const TurnEnd end = restore(find_code, code); end != TurnEnd::ran) return end;
    began_busy_ns_ = time_of(CLOCK_THREAD_CPUTIME_ID);
    began_ns_ = polled_ns_ = monotonic_ns();
    // A state is written twice and read twice on its way. The first turn of a function also compiles it.
    conversion_ns_ = std::min(4 * (began_ns_ - received_ns), conversion_ns_max);
    checkpoint_ns_ = order_.checkpoint_ns;
    return group_ && group_->is_used() ? run_group(*group_, result) : run_alone(result);
  }

 private:
  TurnEnd restore(vm::FindCode find_code, void* code) {
    if (order_.group) {
      group_ = std::make_unique<TurnGroup>(order_, host_, find_code, code);
      const TurnEnd end = group_->restore();
      if (end == TurnEnd::ran && !group_->is_used()) fibril_ = &group_->first_fibril();
      return end;
    }
    own_fibril_.reset(vm::restore(order_.state, find_code, code, host_.handles(), {}).value_or(nullptr));
    fibril_ = own_fibril_.get();
    if (!fibril_ || !vm::can_run(*fibril_)) return TurnEnd::unreadable;
    return apply_limits_of(order_, *fibril_) ? TurnEnd::ran : TurnEnd::too_large;
  }

  TurnEnd run_alone(TurnResult& result) {
    for (;;) {
      if (std::exchange(ends_before_call_, false)) vm::retry(*fibril_);
      const vm::RunStatus status = run_slice();
      if (group_ && group_->is_used()) {
        group_->take_over(status);
        return run_group(*group_, result);
      }
      const bool may_go_on = (status == vm::RunStatus::yielded || ends_before_call_) && order_.checkpoint_ns > 0;
      const bool is_over = is_stopped() || lacked_memory() || (may_go_on && has_outgrown(vm::used_bytes(*fibril_)));
      result.elapsed_ns = monotonic_ns() - began_ns_;
      if (!is_over && may_go_on && !is_checkpoint(result.elapsed_ns)) continue;
      // The shell cannot verify the private state of a native function, so that function runs to its end first.
      fuel_ = vm::is_inside_native(*fibril_) ? 1 : turn_slice_fuel;
      if (!is_over && fuel_ == 1) continue;
      result.busy_ns = busy_ns();
      if (is_over) return stop_.value_or(TurnEnd::too_large);
      if (const TurnEnd end = write(result); end == TurnEnd::ran || !may_go_on) return end;
      const std::uint64_t tried_ns = monotonic_ns() - began_ns_ - result.elapsed_ns;
      checkpoint_ns_ = result.elapsed_ns + poll_every_ns + time_worth_checkpoint_ns(tried_ns);
    }
  }

  // If the turn fails, the result still has a group, so that the coordinator does not blame the first fibril.
  TurnEnd run_group(TurnGroup& group, TurnResult& result) {
    result.group.emplace();
    std::uint64_t measured_ns = 0, next_try_ns = 0, urgent_since_ns = 0;
    for (;;) {
      const bool may_go_on = !has_failed_allocation() && group.run_some() && order_.checkpoint_ns > 0;
      result.elapsed_ns = monotonic_ns() - began_ns_;
      if (!may_go_on || result.elapsed_ns >= measured_ns) {
        group_bytes_ = has_failed_allocation() ? 0 : group.used_bytes();
        measured_ns = result.elapsed_ns + poll_every_ns;
      }
      const bool is_too_large = has_failed_allocation() || group.has_lacked_memory() || has_outgrown(group_bytes_) ||
                                (order_.memory_bytes_max && group_bytes_ > order_.memory_bytes_max);
      if (is_stopped() || is_too_large) return result.busy_ns = busy_ns(), stop_.value_or(TurnEnd::too_large);
      // A large group that is recalled again and again must not spend all of its time on the way.
      const std::uint64_t transfer_ns = std::max(conversion_ns_, estimate_transfer_ns(group_bytes_));
      const bool is_urgent = (is_recalled_ && result.elapsed_ns >= std::min(transfer_ns, conversion_ns_max)) ||
                             group.is_overdue(transfer_ns);
      const bool is_due = is_urgent || (result.elapsed_ns >= order_.checkpoint_ns &&
                                        result.elapsed_ns >= time_worth_checkpoint_ns(transfer_ns));
      if (may_go_on && (result.elapsed_ns < next_try_ns || !is_due)) continue;
      const TurnEnd end = group.write(result, ends_before_call_);
      result.busy_ns = busy_ns();
      if (stop_ || has_failed_allocation()) return stop_.value_or(TurnEnd::too_large);
      if (end == TurnEnd::ran) host_.put_effects(result);
      if (is_urgent && urgent_since_ns == 0) urgent_since_ns = result.elapsed_ns;
      const bool is_late = is_urgent && result.elapsed_ns > urgent_since_ns + unwritable_group_ns_max;
      if (end == TurnEnd::ran || !may_go_on || (is_late && group.has_company())) return end;
      const std::uint64_t tried_ns = monotonic_ns() - began_ns_ - result.elapsed_ns;
      next_try_ns = result.elapsed_ns + poll_every_ns + (is_urgent ? 2 * tried_ns : time_worth_checkpoint_ns(tried_ns));
      if (is_urgent) group.run_unwritable(began_ns_ + next_try_ns);
    }
  }

  vm::RunStatus run_slice() {
    if (group_) return vm::run(*fibril_, *group_, fuel_);
    if (!order_.is_profiled) return vm::run(*fibril_, host_, fuel_);
    const std::uint64_t began_ns = monotonic_ns();
    const vm::RunStatus status = vm::run(*fibril_, host_, std::min(fuel_, profiled_fuel));
    const std::uint64_t took_ns = monotonic_ns() - began_ns;
    if (status == vm::RunStatus::yielded || status == vm::RunStatus::blocked)
      profile_.add(vm::trace(*fibril_), took_ns);
    return status;
  }

  std::uint64_t busy_ns() const { return time_of(CLOCK_THREAD_CPUTIME_ID) - began_busy_ns_; }

  // Even if the fibril caught the error: with the coordinator's memory there may be none.
  bool has_failed_allocation() const { return allocation_failures() != failures_before_; }
  bool lacked_memory() const {
    return has_failed_allocation() || vm::is_over_memory(*fibril_) || vm::is_killed(*fibril_);
  }

  bool has_outgrown(std::size_t bytes) const { return !order_.may_grow && bytes > movable_heap_bytes_max; }

  bool is_stopped() {
    if (const std::uint64_t now_ns = monotonic_ns(); !stop_ && now_ns >= polled_ns_ + poll_every_ns) {
      polled_ns_ = now_ns;
      const TurnRequest request = poll_();
      if (request == TurnRequest::recall) {
        is_recalled_ = true;
        checkpoint_ns_ = 0;
      }
      if (order_.time_ns_max && busy_ns() > order_.time_ns_max) stop_ = TurnEnd::out_of_time;
      if (request == TurnRequest::withdraw) stop_ = TurnEnd::lost;
    }
    return stop_.has_value();
  }

  // A loop of slow calls uses little fuel, so its slice would outlast the checkpoint. The turn then ends before a call.
  std::string ask(const TurnHost::AskNode& ask_node, const TurnCall& call) {
    ends_before_call_ = std::exchange(has_called_, true) && is_checkpoint(monotonic_ns() - began_ns_);
    return ends_before_call_ ? std::string() : ask_node(call);
  }

  bool is_checkpoint(std::uint64_t elapsed_ns) const {
    if (elapsed_ns < checkpoint_ns_) return false;
    const std::size_t bytes = group_ && group_->is_used() ? group_bytes_ : vm::used_bytes(*fibril_);
    return is_recalled_ || elapsed_ns >= time_worth_checkpoint_ns(estimate_transfer_ns(bytes));
  }

  TurnEnd write(TurnResult& result) {
    std::vector<vm::HostObject*> held;
    auto state = vm::serialise_to_migrate(*fibril_, held, state_bytes_max);
    if (!state) return end_of(state.error());
    result.state = std::move(*state);
    result.may_call_again = ends_before_call_;
    for (const vm::HostObject* handle : held) result.handles.push_back(host_.index_of(handle));
    const TurnWrites& writes = group_ ? group_->first_writes() : host_.own_writes();
    result.writes = writes.encode();
    result.first_write_line = writes.first_line;
    host_.put_effects(result);
    if (order_.is_profiled) result.profile = profile_.rows();
    return TurnEnd::ran;
  }

  const TurnOrder& order_;
  const std::function<TurnRequest()>& poll_;
  const std::size_t failures_before_ = allocation_failures();
  TurnHost host_;
  Profile profile_;
  std::unique_ptr<TurnGroup> group_;
  OwnedState own_fibril_;
  vm::Fibril* fibril_ = nullptr;  // It is only valid while the group is unused.
  std::size_t group_bytes_ = 0;
  std::uint64_t began_ns_ = 0, began_busy_ns_ = 0, polled_ns_ = 0, checkpoint_ns_ = 0, conversion_ns_ = 0;
  std::int64_t fuel_ = turn_slice_fuel;
  bool is_recalled_ = false, has_called_ = false, ends_before_call_ = false;
  std::optional<TurnEnd> stop_;
};

}  // namespace

TurnResult run_turn(const TurnOrder& order, vm::FindCode find_code, void* code,
                    const std::function<TurnRequest()>& poll, const TurnHost::AskNode& ask_node) {
  TurnResult result{order.id};
  vm::has_distant_streams = order.has_distant_streams;
  result.end = RunningTurn(order, poll, ask_node).run(find_code, code, result);
  return result;
}

}  // namespace m31::runtime
