// The part of Offloader that takes the result of a turn: it verifies it, applies it, and learns what the turn has cost.
#include <algorithm>
#include <utility>

#include "kernel/dataflow/splits/saved_streams.h"
#include "kernel/vm/distant_streams.h"
#include "kernel/vm/verify.h"
#include "runtime/cluster/constellation/constellation.h"
#include "runtime/cluster/offload/turn_state.h"
#include "runtime/drivers/store/write_buffer.h"
#include "runtime/execution/fibrils/fibril_spans.h"
#include "runtime/execution/fibrils/host_lineage.h"
#include "runtime/execution/inspect/tracing.h"
#include "runtime/execution/scheduler/offloader.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/sandbox_accounting.h"
#include "runtime/execution/scheduler/scheduler.h"
#include "runtime/execution/scheduler/session_state.h"
#include "runtime/execution/scheduler/state_conversion.h"
#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {
namespace {

constexpr std::uint64_t clock_lead_ns_max = 1'000'000'000;
constexpr std::size_t measured_state_bytes_min = std::size_t{64} << 10, known_functions_max = 1000;
constexpr std::uint8_t crashes_max = 2;

bool is_loss(TurnEnd end) { return end == TurnEnd::lost || end == TurnEnd::crashed; }

}  // namespace

bool Offloader::poll_for_result() {
  return polling_.poll([this] { return !processor_.is_idle(); });
}

// Any thread.
void Offloader::on_result(const std::shared_ptr<PendingCall>& call, TurnResult result) {
  // Where the agent's clock runs faster, the result waits until the time that it has seen has come here, too.
  const std::uint64_t now_ns = monotonic_ns(), lead_ns = std::max(result.last_ticks_ns, now_ns) - now_ns;
  if (lead_ns > clock_lead_ns_max) {
    result = {result.id, TurnEnd::unreadable};
  } else if (lead_ns > 0) {
    return processor_.scheduler().options().run_after(
        std::chrono::ceil<std::chrono::milliseconds>(std::chrono::nanoseconds(lead_ns)),
        [this, call, result = std::move(result)]() mutable { on_result(call, std::move(result)); });
  }
  processor_.mailbox().post([this, call, now_ns, result = std::move(result)]() mutable {
    FibrilRecord* fibril = processor_.close_call(*call);
    if (!fibril) return;
    OffloadRecord& record = offload_of(*fibril);
    record.away_ns = now_ns - record.left_ns;
    polling_.wait_ended(record.away_ns);
    record.result = std::move(result);
    processor_.make_runnable(*fibril);
  });
}

AwayTurn Offloader::away_turn_of(FibrilRecord& fibril, const TurnResult& result, const Reservation& slot) {
  const OffloadRecord& record = offload_of(fibril);
  return {constellation_.name_of(slot.worker),         record.left_ns,    record.left_ns + record.away_ns,
          std::min(result.elapsed_ns, record.away_ns), record.sent_bytes, result.state_bytes()};
}

void Offloader::take_result(FibrilRecord& fibril, const TurnResult& result, const Reservation& slot) {
  OffloadRecord& record = offload_of(fibril);
  record.group.reset();
  const std::uint64_t began_ns = monotonic_ns();
  const AwayTurn turn = away_turn_of(fibril, result, slot);
  const TurnEnd end = result.end == TurnEnd::ran ? apply(fibril, result, slot.worker) : result.end;
  record.away_ns += monotonic_ns() - began_ns;
  ++fibril.slices;
  fibril.state = FibrilState::running;
  const vm::RunStatus status = end == TurnEnd::ran ? vm::status_of(*fibril.vm) : vm::RunStatus::yielded;
  report_turn(fibril, turn, result, end);
  end == TurnEnd::ran ? learn_costs(fibril, result, slot) : keep_here(fibril, end, result.busy_ns);
  if (fibril.sandbox && (end == TurnEnd::ran || end == TurnEnd::out_of_time))
    SandboxAccounting(fibril).charge_turn(result.busy_ns, status, processor_.scheduler());
  // Whoever recalled it wants a look, and perhaps many: it must not spend all its time on the way.
  if (!record.on_return.empty() && record.wishes.anchor.empty()) {
    const TurnCost cost = cost_of(fibril);
    record.stays_for_ns = cost.computed_ns + cost.transfer_ns + stay_ns_min;
  }
  for (const auto& then : std::exchange(record.on_return, {})) then();
  groups_.circles.ends_turn(fibril);
  if (end == TurnEnd::ran)
    groups_.circles.note_turn_alone(fibril,
                                    result.busy_ns < trip_ns_of(slot.round_trip_ns, vm::used_bytes(*fibril.vm)));
  if (status == vm::RunStatus::done || status == vm::RunStatus::trapped)
    return processor_.finish(fibril, status == vm::RunStatus::trapped);
  record.has_returned_for_call = status == vm::RunStatus::blocked && !result.may_call_again;
  if (status == vm::RunStatus::blocked) vm::retry(*fibril.vm);
  if (const auto& trouble = fibril.part->session->trouble; std::exchange(record.is_killed_on_return, false) && trouble)
    vm::kill(*fibril.vm, trouble->kind, trouble->message);
  processor_.make_runnable(fibril);
}

void Offloader::report_turn(FibrilRecord& fibril, const AwayTurn& turn, const TurnResult& result, TurnEnd end) {
  if (end != TurnEnd::ran) {
    if (fibril.is_recorded && !is_to_stop(fibril))
      fibril.extra_->spans->came_back_unchanged(turn, describe(end), is_loss(end));
    return;
  }
  processor_.scheduler().activity()->add_turn(
      turn.node, {turn.began_ns(), turn.began_ns() + turn.elapsed_ns, 1, turn.elapsed_ns, result.busy_ns});
  observe_away_turn(fibril, turn, result);
}

TurnEnd Offloader::refuse(FibrilRecord& fibril, WorkerId worker, const std::string& problem) {
  if (!types::has_room_for_foreign_types()) return TurnEnd::too_large;  // An honest agent can meet this limit, too.
  constellation_.refuse(worker);
  processor_.host_.warn(*fibril.vm, "the agent " + constellation_.name_of(worker) + " returned an invalid state (" +
                                        problem + "), so this shell sends it no more work: check that machine");
  return TurnEnd::unreadable;
}

// All of a result, or nothing.
TurnEnd Offloader::apply(FibrilRecord& fibril, const TurnResult& result, WorkerId worker) {
  const auto is_unwanted = [&] {
    return vm::is_killed(*fibril.vm) || (fibril.sandbox && fibril.sandbox->over()) ||
           (!fibril.is_root && fibril.part->session->is_cancelled(fibril));
  };
  if (is_unwanted()) return TurnEnd::lost;
  FibrilExtra& extra = *fibril.extra_;
  OwnedState restored;
  std::unique_ptr<WriteBuffer> writes;
  std::string problem;
  const TurnEnd end = convert_state(fibril, [&] {
    vm::StreamsSetAside streams(*fibril.vm, dataflow::is_savable_stream, extra.offload->has_left_streams);
    vm::Reach earlier(*fibril.vm, fibril.out ? &fibril.out->sender_end : nullptr,
                      fibril.in ? &fibril.in->receiver_end : nullptr);
    const auto state = read_state(result, extra.offload->handles, *fibril.part->session->code, earlier);
    restored.reset(state.value_or(nullptr));
    if (restored) streams.give_back_to(*restored);
    if (!result.writes.empty()) writes = std::make_unique<WriteBuffer>();
    if (!state)
      problem = state.error();
    else if (writes && (fibril.sandbox || !writes->merge(result.writes, constellation_.name_of(worker))))
      problem = "invalid writes to the store";
    return TurnEnd::ran;
  });
  if (!problem.empty()) return refuse(fibril, worker, problem);
  if (end != TurnEnd::ran) return end;
  if (is_unwanted()) return TurnEnd::lost;
  if (writes)
    add_writes_of_turn(fibril, std::move(writes), result.writes, constellation_.name_of(worker),
                       result.first_write_line);
  vm::replace(fibril.vm, restored.release());
  for (const std::string& warning : result.warnings) processor_.host_.warn(*fibril.vm, warning);
  note_reads_of_turn(fibril, result.reads);
  return TurnEnd::ran;
}

void Offloader::learn_costs(FibrilRecord& fibril, const TurnResult& result, const Reservation& slot) {
  OffloadRecord& record = offload_of(fibril);
  ++constellation_.turn_counts.ran;
  const std::uint64_t computed_here_ns = fibril.busy_ns - record.busy_at_wait_ns,
                      journey_ns = record.away_ns - result.elapsed_ns;
  fibril.busy_ns += result.busy_ns;
  if (record.has_left_streams) {
    record.loop_trips.note_trip(result.elapsed_ns, journey_ns, fibril.busy_ns);
    if (record.loop_trips.are_suspended(fibril.busy_ns))
      processor_.host_.warn(*fibril.vm,
                            "a loop over a stream runs here and not on its fibril's node, because each item takes less "
                            "time than its trip: use `chunk`, or read the files there with `sys.on`");
  }
  record.crashes = 0;
  record.last_end = TurnEnd::ran;
  if (first_turn_ns_.size() >= known_functions_max) first_turn_ns_.clear();
  if (record.busy_at_wait_ns == 0) first_turn_ns_[fibril.instance] = fibril.busy_ns;
  const std::size_t bytes = vm::used_bytes(*fibril.vm);
  if (bytes >= measured_state_bytes_min)
    record.transfer_factor = static_cast<double>(journey_ns - std::min(journey_ns, slot.round_trip_ns)) /
                             static_cast<double>(estimate_transfer_ns(bytes));
  if (vm::status_of(*fibril.vm) != vm::RunStatus::blocked || result.may_call_again) return;
  // One that often calls the host without waiting there, to print, say, comes back too soon each time.
  record.busy_at_wait_ns = fibril.busy_ns;
  record.stays_for_ns = place_ == Place::automatic && !record.wishes.has_wishes() &&
                                !is_worth_moving({result.busy_ns, estimate_transfer_ns(bytes), 1})
                            ? 2 * computed_here_ns
                            : 0;
}

void Offloader::keep_here(FibrilRecord& fibril, TurnEnd why, std::uint64_t wasted_ns) {
  if (is_to_stop(fibril)) return;
  OffloadRecord& record = offload_of(fibril);
  if (processor_.traces_)
    processor_.trace(fibril, "is restored to its state before the turn: " + std::string(describe(why)));
  auto& counts = constellation_.turn_counts;
  ++(is_loss(why) ? counts.lost : why == TurnEnd::holds_stream ? counts.held_stream : counts.stayed);
  // The loss of an agent says nothing of the fibril.
  if (why == TurnEnd::lost || (why == TurnEnd::crashed && ++record.crashes < crashes_max)) return;
  report_immobile(fibril, describe(why));
  first_turn_ns_.erase(fibril.instance);
  record.last_end = why;
  record.stays_for_good = why != TurnEnd::holds_stream;
  record.stays_for_ns = 2 * (fibril.busy_ns - record.busy_at_wait_ns + wasted_ns) + stay_ns_min;
}

}  // namespace m31::runtime
