#include "runtime/execution/scheduler/termination_pass.h"

#include <algorithm>

#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/session_state.h"
#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {

void Processor::kill_cancelled(SessionState& session, std::uint32_t request) {
  SessionPart& part = part_of(session);
  const auto is_same = [&](const TerminationPass& pass) {
    return pass.next && pass.part == &part && pass.request == request;
  };
  if (part.first && std::ranges::none_of(termination_passes_, is_same))
    termination_passes_.push_back({&part, part.first, request});
}

void Processor::kill_in(Sandbox& sandbox) {
  for (const auto& part : parts_)
    if (part->first) termination_passes_.push_back({part.get(), part->first, 0, hold(sandbox)});
}

void Processor::continue_terminating() {
  TimeBudget budget(now_ns_, poll_budget_ns);
  do {
    TerminationPass& pass = termination_passes_.back();
    FibrilRecord* const fibril = pass.next;
    if (!fibril) {
      termination_passes_.pop_back();
      continue;
    }
    pass.next = fibril->next;
    if (fibril->state == FibrilState::runnable) continue;
    if (pass.sandbox ? fibril->sandbox && fibril->sandbox->is_inside(*pass.sandbox)
                     : fibril->part->session->is_cancelled(*fibril))
      kill(*fibril);
  } while (!termination_passes_.empty() && !budget.is_over());
}

}  // namespace m31::runtime
