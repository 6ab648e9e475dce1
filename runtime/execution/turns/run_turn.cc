#include "runtime/execution/turns/run_turn.h"

#include <algorithm>

#include "kernel/base/memory.h"
#include "runtime/base/concurrency/event_count.h"
#include "runtime/cluster/offload/placement.h"
#include "runtime/cluster/offload/turn_state.h"

namespace m31::runtime {

namespace {

constexpr std::int64_t turn_slice_fuel = 50'000;
constexpr std::uint64_t poll_every_ns = 1'000'000;
// Never shown: the coordinator runs such a turn again, and has the sandbox's own words for it.
constexpr std::string_view over_limit = "over the limit";

class RunningTurn {
 public:
  RunningTurn(const TurnOrder& order, const std::function<TurnRequest()>& poll, const TurnHost::AskNode& ask_node)
      : order_(order),
        poll_(poll),
        host_(
            order, [this] { return is_stopped(); },
            [this, &ask_node](const TurnCall& call) { return ask(ask_node, call); }) {}
  ~RunningTurn() {
    if (fibril_) vm::destroy(fibril_);
  }

  TurnEnd run(shipping::ReceivedCode& code, TurnResult& result) {
    fibril_ = vm::restore(order_.state, shipping::ReceivedCode::find_in, &code, host_.handles(), {}).value_or(nullptr);
    if (!fibril_ || !vm::can_run(*fibril_)) return TurnEnd::unreadable;
    if (order_.memory_bytes_max) vm::set_memory_max(*fibril_, order_.memory_bytes_max, over_limit);
    if (order_.stack_bytes_max && !vm::set_stack_max(*fibril_, order_.stack_bytes_max, over_limit))
      return TurnEnd::too_large;
    began_busy_ns_ = time_of(CLOCK_THREAD_CPUTIME_ID);
    began_ns_ = polled_ns_ = monotonic_ns();
    for (checkpoint_ns_ = order_.checkpoint_ns;;) {
      if (std::exchange(ends_before_call_, false)) vm::retry(*fibril_);
      const bool may_go_on = (run_slice() == vm::RunStatus::yielded || ends_before_call_) && order_.checkpoint_ns > 0;
      const bool is_over = is_stopped() || lacked_memory() || (may_go_on && has_outgrown());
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

 private:
  vm::RunStatus run_slice() {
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
  bool lacked_memory() const {
    return allocation_failures() != failures_before_ || vm::is_over_memory(*fibril_) || vm::is_killed(*fibril_);
  }

  bool has_outgrown() const { return !order_.may_grow && vm::used_bytes(*fibril_) > movable_heap_bytes_max; }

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
    return elapsed_ns >= checkpoint_ns_ &&
           (is_recalled_ || elapsed_ns >= time_worth_checkpoint_ns(estimate_transfer_ns(vm::used_bytes(*fibril_))));
  }

  TurnEnd write(TurnResult& result) {
    std::vector<vm::HostObject*> held;
    auto state = vm::serialise_to_migrate(*fibril_, held, state_bytes_max);
    if (!state) return end_of(state.error());
    result.state = std::move(*state);
    result.may_call_again = ends_before_call_;
    host_.put_effects(held, result);
    if (order_.is_profiled) result.profile = profile_.rows();
    return TurnEnd::ran;
  }

  const TurnOrder& order_;
  const std::function<TurnRequest()>& poll_;
  const std::size_t failures_before_ = allocation_failures();
  TurnHost host_;
  Profile profile_;
  vm::Fibril* fibril_ = nullptr;
  std::uint64_t began_ns_ = 0, began_busy_ns_ = 0, polled_ns_ = 0, checkpoint_ns_ = 0;
  std::int64_t fuel_ = turn_slice_fuel;
  bool is_recalled_ = false, has_called_ = false, ends_before_call_ = false;
  std::optional<TurnEnd> stop_;
};

}  // namespace

TurnResult run_turn(const TurnOrder& order, shipping::ReceivedCode& code, const std::function<TurnRequest()>& poll,
                    const TurnHost::AskNode& ask_node) {
  TurnResult result{order.id};
  result.end = RunningTurn(order, poll, ask_node).run(code, result);
  return result;
}

}  // namespace m31::runtime
