// The part of Offloader that takes the result of a group (runtime/execution/groups/README.md).
#include <algorithm>

#include "runtime/cluster/constellation/constellation.h"
#include "runtime/execution/fibrils/fibril_spans.h"
#include "runtime/execution/scheduler/offloader.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/sandbox_accounting.h"
#include "runtime/execution/scheduler/state_conversion.h"

namespace m31::runtime {

// All of a result, or nothing. `too_large` also means that a limit has no room for it any more.
TurnEnd Offloader::read_group(FibrilRecord& leader, GroupTurn& group, const TurnResult& result, WorkerId worker) {
  const auto is_wanted = [&] { return std::ranges::none_of(group.members(), is_to_end); };
  if (!is_wanted()) return TurnEnd::lost;
  std::string problem(group.open(groups_, result));
  if (!problem.empty() || !result.group) return refuse(leader, worker, problem);
  group.freeze();
  const TurnEnd end = convert_state(leader, [&] {
    problem = group.read(offload_of(leader).handles, result, constellation_.name_of(worker));
    return TurnEnd::ran;
  });
  group.thaw();
  if (!problem.empty()) return refuse(leader, worker, problem);
  if (end != TurnEnd::ran) return end;
  return !is_wanted() ? TurnEnd::lost : group.admit(*result.group) ? TurnEnd::ran : TurnEnd::too_large;
}

bool Offloader::is_to_end(const FibrilRecord* fibril) {
  return vm::is_killed(*fibril->vm) || (fibril->sandbox && fibril->sandbox->over()) ||
         fibril->part->session->is_cancelled(*fibril);
}

void Offloader::take_group_result(FibrilRecord& leader, const TurnResult& result, const Reservation& slot) {
  const OffloadRecord& record = offload_of(leader);
  const std::shared_ptr<GroupTurn> group = record.group;
  const AwayTurn turn = away_turn_of(leader, result, slot);
  const TurnEnd end = result.end == TurnEnd::ran ? read_group(leader, *group, result, slot.worker) : result.end;
  ++leader.slices;
  leader.state = FibrilState::running;
  report_turn(leader, turn, result, end);
  if (end == TurnEnd::ran) {
    ++constellation_.turn_counts.ran;
    for (const std::string& warning : result.warnings) processor_.host_.warn(*leader.vm, warning);
    return group->commit(groups_, result, record.away_ns, turn.node);
  }
  if (leader.sandbox && end == TurnEnd::out_of_time)
    SandboxAccounting(leader).charge_turn(result.busy_ns, vm::RunStatus::blocked, processor_.scheduler());
  give_up_group(leader, end, record.away_ns);
  processor_.make_runnable(leader);
}

// Any of its fibrils may be the cause, so they try again one by one, and each then learns that for itself.
void Offloader::give_up_group(FibrilRecord& leader, TurnEnd why, std::uint64_t wasted_ns) {
  const std::shared_ptr<GroupTurn> group = offload_of(leader).group;
  // A turn that the shell has dropped also ends as `lost`, but its agent is not at fault.
  const bool is_dropped = why == TurnEnd::lost && (is_to_stop(leader) || !group->are_companions_wanted());
  if (processor_.traces_)
    processor_.trace(leader, "is restored with its group to the state before the turn: " +
                                 std::string(is_dropped ? "a member is to stop, pause or move" : describe(why)));
  if ((why == TurnEnd::lost && !is_dropped) || why == TurnEnd::crashed) ++constellation_.turn_counts.lost;
  if (why != TurnEnd::lost) {
    groups_.circles.suspend(group->members(), wasted_ns);
    groups_.circles.dissolve(leader);
  }
  group->abandon(groups_, leader);
}

}  // namespace m31::runtime
