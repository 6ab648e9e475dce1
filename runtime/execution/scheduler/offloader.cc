#include "runtime/execution/scheduler/offloader.h"

#include <algorithm>
#include <utility>

#include "kernel/dataflow/splits/saved_streams.h"
#include "kernel/vm/channel_calls.h"
#include "kernel/vm/distant_streams.h"
#include "kernel/vm/look.h"
#include "kernel/vm/verify.h"
#include "runtime/cluster/constellation/constellation.h"
#include "runtime/cluster/offload/turn_call.h"
#include "runtime/cluster/offload/turn_state.h"
#include "runtime/drivers/store/write_buffer.h"
#include "runtime/execution/fibrils/fibril_spans.h"
#include "runtime/execution/inspect/tracing.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/sandbox_accounting.h"
#include "runtime/execution/scheduler/scheduler.h"
#include "runtime/execution/scheduler/session_state.h"
#include "runtime/execution/scheduler/state_conversion.h"
#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {

namespace {

constexpr std::chrono::milliseconds migration_wait{2000};
constexpr std::uint64_t sandbox_turn_ns_min = 1'000'000;
constexpr std::uint8_t extra_sleeps_max = 100, newest_fibrils = 64;

bool is_anchored_away(const FibrilRecord& fibril) {
  const OffloadRecord* const record = offload_if_any(fibril);
  return record && !record->wishes.anchor.empty() && !record->wishes.stays_here() && !record->stays_for_good &&
         record->last_end == TurnEnd::ran;
}

// Only a fibril that was sent to a node leaves its streams behind.
bool is_sent_away(const FibrilRecord& fibril) {
  const OffloadRecord* const record = offload_if_any(fibril);
  return record && !(record->wishes.anchor.empty() && record->wishes.on.empty()) && !record->wishes.stays_here();
}

// Returns the fuel of a slice that such a fibril has to run beside its stream, or else 0.
std::int64_t fuel_beside_stream(FibrilRecord& fibril) {
  if (!is_sent_away(fibril)) return 0;
  LoopTrips& trips = offload_of(fibril).loop_trips;
  if (trips.are_suspended(fibril.busy_ns)) return slice_fuel;
  return vm::is_reading_stream(*fibril.vm) ? trips.fuel_for_reading(slice_fuel) : 0;
}

bool is_harmless(FibrilRecord& fibril) {
  vm::Reach reach(*fibril.vm);
  const bool is_traced = fibril.extra_ && fibril.extra_->trace;  // The events of a trace are not verified.
  const bool result = !fibril.is_root && !is_traced && vm::is_harmless(reach);
  offload_of(fibril).is_harmless = result;
  return result;
}

// Torment builds keep a log of the fibril's calls in this process.
bool is_logged(const FibrilRecord& fibril) { return fibril.extra_ && fibril.extra_->log; }

}  // namespace

void Offloader::install(Processor& processor, Constellation& agents) {
  processor.offloader_ = std::make_unique<Offloader>(processor, agents, processor.scheduler().options().place);
}

std::int64_t Offloader::before_slice(FibrilRecord& fibril) {
  if (OffloadRecord* record = offload_if_any(fibril); record && record->result && record->slot) {
    const TurnResult result = std::move(*record->result);
    const Reservation slot = *record->slot;
    record->result.reset();
    record->slot.reset();
    const bool is_of_group = record->group && (record->group->has_company() || result.group);
    is_of_group ? take_group_result(fibril, result, slot) : take_result(fibril, result, slot);
    return 0;
  }
  if (fibril.busy_ns > 0 || offload_if_any(fibril))
    if (vm::status_of(*fibril.vm) == vm::RunStatus::blocked) {  // its wait is over
      offload_of(fibril).busy_at_wait_ns = fibril.busy_ns;
      offload_of(fibril).stays_for_ns = 0;
    }
  if ((place_ == Place::away || !fibril.is_root) && !is_to_stop(fibril)) {
    if (Circles::keeps(fibril) && offload_of(fibril).is_chatty && groups_.circles.meet_partners(fibril)) return 0;
    if ((vm::calls_host_next(*fibril.vm) && !may_call_there(fibril)) ||
        (fibril.extra_ && fibril.extra_->pending_message)) {
      if (fibril.extra_) Migration::finish(fibril);  // The call may wait for a long time.
      groups_.circles.ends_turn(fibril);
      return (place_ == Place::away || is_anchored_away(fibril)) && !is_logged(fibril) ? 1 : slice_fuel;
    }
    if (const std::int64_t fuel = fuel_beside_stream(fibril)) {
      Migration::finish(fibril);
      give_back_slot(fibril);
      groups_.circles.stays(fibril);
      return fuel;
    }
    if ((place_ == Place::away && sleeps_on(fibril)) || groups_.circles.holds_back(fibril) || try_to_leave(fibril))
      return 0;
  }
  if (!fibril.extra_) return slice_fuel;
  Migration::finish(fibril);
  give_back_slot(fibril);
  groups_.circles.stays(fibril);
  return slice_fuel;
}

// On one processor, fibrils that were just spawned run before a sleeper wakes. Place::away is there to show that a
// program prints the same on agents, so it keeps that order for up to 100 ms.
bool Offloader::sleeps_on(FibrilRecord& fibril) {
  if (vm::operation_of(*fibril.vm) != "sys.sleep" || offload_of(fibril).slot) return false;
  std::uint8_t& sleeps = offload_of(fibril).extra_sleeps;
  const FibrilRecord* other = fibril.part->first;
  for (unsigned i = 0; other && i < newest_fibrils && sleeps < extra_sleeps_max; ++i, other = other->next) {
    const bool can_run = other->state == FibrilState::offloaded || other->state == FibrilState::runnable;
    if (!can_run || other->parent != fibril.id || other->busy_ns > 10 * stay_ns_min) continue;
    ++sleeps;
    processor_.block_on_external(fibril, FibrilState::sleeping);
    processor_.set_timer(fibril, monotonic_ns() + stay_ns_min);
    return true;
  }
  sleeps = 0;
  return false;
}

// ------------------------------------------------------------------------------------------ leaving

TurnCost Offloader::cost_of(FibrilRecord& fibril) {
  TurnCost cost{fibril.busy_ns, estimate_transfer_ns(vm::used_bytes(*fibril.vm)), processor_.queue_.size(),
                place_ != Place::automatic};
  if (const OffloadRecord* record = offload_if_any(fibril)) {
    cost.computed_ns -= record->busy_at_wait_ns;
    cost.transfer_ns = static_cast<std::uint64_t>(static_cast<double>(cost.transfer_ns) * record->transfer_factor);
  } else if (fibril.slices == 0) {
    if (const auto known = first_turn_ns_.find(fibril.instance); known != first_turn_ns_.end())
      cost.computed_ns = known->second;
  }
  return cost;
}

Steering Offloader::steering_of(FibrilRecord& fibril) {
  const OffloadRecord* const record = offload_if_any(fibril);
  Steering steering = record ? record->wishes : Steering();
  if (fibril.sandbox) steering.slice = fibril.sandbox->slice();
  if (const auto policy = fibril.part->session->policies.governing(fibril.sandbox); policy && !fibril.is_root)
    steering.plan = policy->nodes_for(processor_, fibril);
  if (constellation_.has_untrusted_agents())
    steering.is_harmless = record && record->is_harmless ? *record->is_harmless : is_harmless(fibril);
  return steering;
}

bool Offloader::try_to_leave(FibrilRecord& fibril) {
  const OffloadRecord* const record = offload_if_any(fibril);
  if (record && record->slot) return leave(fibril, Reservation(*record->slot));
  if (record && record->wishes.stays_here()) return false;
  const bool is_steered =
      (record && record->wishes.has_wishes()) || fibril.part->session->policies.governing(fibril.sandbox);
  if (place_ == Place::automatic && !is_steered && !constellation_.has_free_slot()) return false;
  TurnCost cost = cost_of(fibril);
  if (record && cost.computed_ns < record->stays_for_ns) return false;
  const auto pays = [&] {
    return cost.is_forced || (is_worth_moving(cost) && (processor_.worker_kind() == WorkerKind::long_running ||
                                                        !processor_.scheduler().has_idle_worker()));
  };
  if (!is_steered && !pays()) return false;
  const Steering steering = steering_of(fibril);
  const NodeChoice choice = constellation_.choose(steering);
  if (!choice.warning.empty() && !(record && record->migration)) processor_.host_.warn(*fibril.vm, choice.warning);
  if (!choice.warning.empty() && !choice.must_leave()) Migration::refuse(fibril, choice.warning);
  cost.is_forced |= choice.must_leave();
  if (!pays()) return false;
  const bool is_too_large = vm::used_bytes(*fibril.vm) > movable_heap_bytes_max;
  if (is_too_large) report_immobile(fibril, describe(TurnEnd::too_large));
  if (is_too_large || is_logged(fibril) || choice.rule == NodeChoice::Rule::stays || (record && record->stays_for_good))
    return stay_for_now(fibril, cost), false;
  if (!choice.must_leave())
    if (const auto slot = constellation_.reserve(fibril.part->session->id(), cost, choice.among))
      return leave(fibril, *slot);
  if (cost.is_forced) wait_for_slot(fibril, cost, steering, choice.rule);
  return cost.is_forced;
}

void Offloader::stay_for_now(FibrilRecord& fibril, const TurnCost& cost) {
  ++constellation_.turn_counts.stayed;
  offload_of(fibril).stays_for_ns = cost.computed_ns + std::min(cost.computed_ns + stay_ns_min, heartbeat_ns);
}

void Offloader::report_immobile(FibrilRecord& fibril, std::string_view reason) {
  const OffloadRecord& record = offload_of(fibril);
  if (!record.migration && !record.wishes.anchor.empty())
    processor_.host_.warn(*fibril.vm, "a fibril that is anchored to `" + record.wishes.anchor +
                                          "` runs here instead: " + std::string(reason));
  Migration::refuse(fibril, reason);
}

void Offloader::wait_for_slot(FibrilRecord& fibril, const TurnCost& cost, const Steering& steering,
                              NodeChoice::Rule rule) {
  const std::uint64_t deadline_ns = offload_of(fibril).deadline_ns;
  if (processor_.traces_ && rule == NodeChoice::Rule::anchored)
    processor_.trace(fibril, "waits for " + steering.anchor);
  const auto call = processor_.open_call(fibril, FibrilState::offloaded);
  const auto granted = [this, call](std::optional<Reservation> slot) {
    processor_.mailbox().post([this, call, slot] {
      if (FibrilRecord* waiting = processor_.close_call(*call)) {
        offload_of(*waiting).slot = slot;
        processor_.make_runnable(*waiting);
      } else if (slot) {
        constellation_.withdraw(slot->turn);
      }
    });
  };
  constellation_.reserve_later(steering, {fibril.part->session->id(), cost, deadline_ns, rule, granted});
}

// The fibril may have received a function since it was last found harmless.
bool Offloader::may_use(FibrilRecord& fibril, WorkerId worker) {
  return !constellation_.has_untrusted_agents() || !constellation_.is_untrusted(worker) || is_harmless(fibril);
}

bool Offloader::leave(FibrilRecord& fibril, const Reservation& slot) {
  OffloadRecord& record = offload_of(fibril);
  record.slot = slot;
  if (!may_use(fibril, slot.worker)) return false;
  record.left_ns = monotonic_ns();
  TurnOrder order = order_for(fibril, slot);
  record.handles.clear();
  if (constellation_.has_untrusted_agents() && constellation_.is_untrusted(slot.worker))
    groups_.circles.unseat(fibril);
  else
    GroupTurn::begin(groups_, fibril, slot, order);
  order.keeps_variables = keeps_variables(fibril);
  const std::shared_ptr<GroupTurn> group = record.group;
  if (group) group->freeze();
  // While the state is written, another thread may take over the processor and change the fibril's wishes.
  const bool leaves_streams = is_sent_away(fibril);
  const TurnEnd written = convert_state(fibril, [&] {
    const vm::StreamsSetAside streams(*fibril.vm, dataflow::is_savable_stream, leaves_streams && !group);
    record.has_left_streams = order.has_distant_streams = !streams.empty();
    if (order.has_parent && !group) record.handles = {&fibril.out->sender_end, &fibril.in->receiver_end};
    const auto done = group ? group->write(record.handles, order) : write_state(*fibril.vm, record.handles, order);
    return done ? TurnEnd::ran : done.error();
  });
  if (group) group->thaw();
  const bool is_wanted = (!group || group->are_companions_wanted()) && !is_to_stop(fibril);
  if (group && group->has_company() && (written != TurnEnd::ran || !is_wanted)) {
    give_back_slot(fibril);
    give_up_group(fibril, written == TurnEnd::ran ? TurnEnd::lost : written, monotonic_ns() - record.left_ns);
    processor_.make_runnable(fibril);
    return true;
  }
  fibril.state = FibrilState::runnable;
  if (written != TurnEnd::ran) keep_here(fibril, written, monotonic_ns() - record.left_ns);
  if (written != TurnEnd::ran || !is_wanted) return record.group.reset(), false;
  if (processor_.traces_) trace_departure(fibril, slot);
  record.sent_bytes = order.state_bytes();
  order.now_ns = time_of(CLOCK_REALTIME);
  const std::uint64_t offset_ns = fibril.part->session->ticks_offset_ns;
  fibril.since_ns = monotonic_ns();
  order.ticks_ns = fibril.since_ns + offset_ns;
  const auto call = processor_.open_call(fibril, FibrilState::offloaded);
  constellation_.start(std::move(order), [this, call, offset_ns](TurnResult result) {
    if (result.last_ticks_ns) result.last_ticks_ns -= offset_ns;
    on_result(call, std::move(result));
  });
  polling_.wait_began(fibril.since_ns);
  groups_.circles.has_left(fibril, slot.turn);
  if (group && group->has_company()) group->has_left(groups_);
  if (record.migration) place_anew(fibril);
  return true;
}

void Offloader::trace_departure(FibrilRecord& fibril, const Reservation& slot) {
  const GroupTurn* const group = offload_of(fibril).group.get();
  const std::size_t others = group ? group->members().size() - 1 : 0;
  processor_.trace(fibril, "runs on " + constellation_.name_of(slot.worker) +
                               (others > 0 ? " in a group of " + std::to_string(others + 1) : ""));
}

// A call that an agent has not made is made here. Asking clears that, because the fibril then stays for the call.
bool Offloader::may_call_there(FibrilRecord& fibril) {
  OffloadRecord* const record = offload_if_any(fibril);
  if (record && std::exchange(record->has_returned_for_call, false)) return false;
  if (record && record->calls_in_group && vm::ChannelCall::of(*fibril.vm).kind != vm::ChannelCall::Kind::none)
    return true;
  const std::string_view operation = vm::next_operation_of(*fibril.vm);
  return !operation.empty() && kind_of_turn_call(operation, node_calls(fibril, std::nullopt)).has_value();
}

// Without a worker, it returns the calls that some agent may be able to make.
NodeCalls Offloader::node_calls(const FibrilRecord& fibril, std::optional<WorkerId> worker) {
  // A sandbox has to be asked at each call, a transaction refuses them, and writes are flushed first.
  if (fibril.sandbox || is_transacting(fibril) || has_writes(fibril)) return {};
  const SchedulerOptions& options = processor_.scheduler().options();
  NodeCalls calls{true, options.uses_shared_store, options.reads_stale, options.fetches_on_agents};
  if (!worker || !(calls.reads_store || calls.fetches)) return calls;
  const auto [known, is_new] = node_calls_.try_emplace(*worker, calls);
  if (is_new) {
    known->second.reads_store = options.shares_store_with(constellation_.name_of(*worker));
    known->second.is_beside_shell = constellation_.is_on_this_machine(*worker);
  }
  return known->second;
}

TurnOrder Offloader::order_for(const FibrilRecord& fibril, const Reservation& slot) {
  const SessionState& session = *fibril.part->session;
  TurnOrder order{.id = slot.turn,
                  .session = session.id(),
                  .has_parent = fibril.in && fibril.out,
                  .calls = worker_calls_of(fibril),
                  .checkpoint_ns = slot.checkpoint_ns,
                  .may_grow = place_ != Place::automatic || offload_if_any(fibril)->wishes.has_wishes(),
                  .is_profiled = fibril.extra_->profile != nullptr,
                  .node_calls = node_calls(fibril, slot.worker)};
  const Sandbox* sandbox = fibril.sandbox;
  if (!sandbox) return order;
  const auto limit = [](std::int64_t amount, std::size_t more = 0) -> std::uint64_t {
    return amount == INT64_MAX ? 0 : std::max<std::int64_t>(amount, 1) + more;
  };
  order.time_ns_max = limit(sandbox->left(Resource::time));
  order.memory_bytes_max = limit(sandbox->left(Resource::memory), fibril.charged_bytes);
  order.stack_bytes_max = limit(sandbox->least(Resource::stack));
  // Time is charged when a turn is back, so each gets a share of what is left.
  const std::uint64_t sharers = std::min<std::uint64_t>(session.fibrils, constellation_.slots()) + 1;
  if (order.time_ns_max)
    order.checkpoint_ns = std::min(order.checkpoint_ns, std::max(order.time_ns_max / sharers, sandbox_turn_ns_min));
  return order;
}

std::string_view Offloader::why_stays(const FibrilRecord& fibril) const {
  if (is_away(fibril)) return {};
  if (fibril.extra_ && fibril.extra_->resident) return "resident";
  const OffloadRecord* const record = offload_if_any(fibril);
  switch (record ? record->last_end : TurnEnd::ran) {
    case TurnEnd::holds_stream:
      return "holds a stream";
    case TurnEnd::too_large:
      return "too large";
    case TurnEnd::unreadable:
      return "unreadable there";
    case TurnEnd::crashed:
      return "crashed there";
    case TurnEnd::ran:
    case TurnEnd::out_of_time:
    case TurnEnd::lost:
      break;
  }
  if (record && record->loop_trips.are_suspended(fibril.busy_ns)) return "holds a stream";
  if (record && record->wishes.stays_here()) return record->wishes.anchor.empty() ? "on: \"here\"" : "anchored here";
  // A large fibril stays here until it has computed for as long as its transfer would take, unless the user has chosen
  // its place. The size of its heap is only an upper bound, because its serialised state is often smaller.
  const bool is_forced = place_ != Place::automatic || (record && record->wishes.has_wishes());
  const std::size_t bytes = !fibril.is_detached ? vm::used_bytes(*fibril.vm)
                            : fibril.extra_     ? fibril.extra_->last_used_bytes
                                                : 0;
  return !fibril.is_root && bytes > (is_forced ? movable_heap_bytes_max : state_bytes_max) ? "too large" : "";
}

// ------------------------------------------------------------------------------------ taken back early

bool Offloader::is_away(const FibrilRecord& fibril) {
  const OffloadRecord* record = offload_if_any(fibril);
  return record && record->slot && (fibril.state == FibrilState::offloaded || record->result);
}

void Offloader::give_back_slot(FibrilRecord& fibril) {
  if (OffloadRecord* record = offload_if_any(fibril))
    if (const auto slot = std::exchange(record->slot, std::nullopt)) constellation_.withdraw(slot->turn);
}

void Offloader::place_anew(FibrilRecord& fibril) {
  OffloadRecord& record = offload_of(fibril);
  if (fibril.state != FibrilState::offloaded) return;
  if (record.slot && record.migration->is_destination(record.slot->worker))
    return Migration::finish(fibril, constellation_.name_of(record.slot->worker));
  const auto take_back = [this, call = fibril.extra_->call] {
    if (FibrilRecord* const waiting = call->fibril) {
      withdraw(*waiting);
      processor_.make_runnable(*waiting);
    }
  };
  if (!record.slot) return take_back();
  constellation_.recall(record.slot->turn);
  // A turn that reads a stream of its own cannot return its state. It then starts again from its last checkpoint.
  const std::chrono::nanoseconds way(record.slot->round_trip_ns +
                                     time_worth_checkpoint_ns(estimate_transfer_ns(record.sent_bytes)));
  processor_.scheduler().options().run_after(migration_wait + std::chrono::ceil<std::chrono::milliseconds>(way),
                                             [&mailbox = processor_.mailbox(), take_back] { mailbox.post(take_back); });
}

void Offloader::withdraw(FibrilRecord& fibril) {
  give_back_slot(fibril);
  processor_.close_call(*std::shared_ptr<PendingCall>(fibril.extra_->call));
  for (const auto& then : std::exchange(offload_of(fibril).on_return, {})) then();
  if (GroupTurn* const group = offload_of(fibril).group.get()) group->abandon(groups_, fibril);
  groups_.circles.ends_turn(fibril);
}

void Offloader::recall(FibrilRecord& fibril, std::function<void()> then) {
  OffloadRecord& record = offload_of(fibril);
  const auto once = [&mailbox = processor_.mailbox(), left = std::make_shared<std::function<void()>>(std::move(then))] {
    mailbox.post([left] {
      if (const auto first = std::exchange(*left, nullptr)) first();
    });
  };
  if (!record.slot) return once();
  constellation_.recall(record.slot->turn);
  record.on_return.emplace_back(once);
  // A root is recalled by Ctrl-C, which cannot wait for a far agent.
  const auto way = std::chrono::milliseconds(fibril.is_root ? 0 : record.slot->round_trip_ns / 1'000'000);
  processor_.scheduler().options().run_after(fibril.is_root ? recall_wait : 10 * recall_wait + way, once);
}

void Offloader::recall_if_misplaced(FibrilRecord& fibril) {
  const Reservation slot = offload_of(fibril).slot.value_or(Reservation());
  const NodeChoice choice = constellation_.choose(steering_of(fibril));
  const bool may_stay = choice.among.empty() ? choice.rule == NodeChoice::Rule::if_it_pays
                                             : std::ranges::count(choice.among, slot.worker) > 0;
  if (!may_stay) constellation_.recall(slot.turn);
}

// A root comes back first, for the names that it has bound outlive it.
bool Offloader::withdraw_to_kill(FibrilRecord& fibril) {
  OffloadRecord& record = offload_of(fibril);
  if (!fibril.is_root || !record.slot || record.group || vm::is_killed(*fibril.vm)) {
    withdraw(fibril);
    return true;
  }
  if (std::exchange(record.is_killed_on_return, true)) return false;
  recall(fibril, [this, call = fibril.extra_->call] {
    if (!call->fibril) return;
    give_back_slot(*call->fibril);
    processor_.kill(*call->fibril);
  });
  return false;
}

}  // namespace m31::runtime
