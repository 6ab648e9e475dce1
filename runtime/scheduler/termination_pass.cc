#include "runtime/scheduler/termination_pass.h"

#include <algorithm>

#include "runtime/sandbox/sandbox.h"
#include "runtime/scheduler/processor.h"
#include "runtime/scheduler/session_state.h"

namespace m31::runtime {

void Processor::kill_before(SessionState& session, std::uint32_t generation) {
  SessionPart& part = part_of(session);
  const auto is_same = [&](const Sweep& sweep) { return sweep.next && sweep.part == &part && sweep.generation == generation; };
  if (part.first && std::ranges::none_of(sweeps_, is_same)) sweeps_.push_back({&part, part.first, generation});
}

void Processor::kill_in(Box& box) {
  for (const auto& part : parts_)
    if (part->first) sweeps_.push_back({part.get(), part->first, 0, hold(box)});
}

void Processor::go_on_sweeping() {
  TurnPart part(now_ns_, part_ns);
  do {
    Sweep& sweep = sweeps_.back();
    FibrilRecord* const fibril = sweep.next;
    if (!fibril) {
      sweeps_.pop_back();
      continue;
    }
    sweep.next = fibril->next;
    if (fibril->state == FibrilState::runnable) continue;
    if (sweep.box ? fibril->box && fibril->box->is_inside(*sweep.box) : fibril->cell->generation < sweep.generation) kill(*fibril);
  } while (!sweeps_.empty() && !part.is_over());
}

}  // namespace m31::runtime
