#include "runtime/execution/liveness/pending_work.h"

#include <algorithm>

#include "kernel/vm/look.h"
#include "runtime/execution/inspect/survey.h"

namespace m31::runtime {
namespace {

// The pause after a survey grows with the time spent waiting, and with the number of fibrils that it has to visit.
constexpr std::uint64_t work_look_ns_max = 20'000'000, work_look_ns_per_fibril = 500;
constexpr std::uint64_t survey_patience_ns = 3'600'000'000'000;

struct AwaitedFibrils {
  bool is_busy = false;
  std::uint64_t progress = 0;  // It changes whenever one of them runs, starts or ends.
};

// The pauses of `sys.retry` come to an end, unlike those of a loop that polls.
bool pauses_before_retry(const vm::Fibril& fibril) {
  constexpr std::size_t sleep_and_its_caller = 2;
  return std::ranges::any_of(vm::look_at_frames(fibril, sleep_and_its_caller, 0), [](const vm::Frame& frame) {
    return frame.function && frame.function->is_of_library && frame.function->name == "sys_supervision._retried";
  });
}

bool waits_for_outside_event(const FibrilRecord& fibril) {
  if (fibril.state == FibrilState::selecting) return fibril.extra_->timer.is_set();
  if (fibril.state != FibrilState::sleeping && fibril.state != FibrilState::calling) return false;
  constexpr std::string_view waits[] = {"sys.sleep",    "fs.watch",  "net.next",    "net.requests",
                                        "net.select",   "net.wait",  "net.keep",    "service.next",
                                        "service.take", "stdin.ask", "stdin.secret"};
  return std::ranges::count(waits, vm::operation_of(*fibril.vm)) > 0 && !pauses_before_retry(*fibril.vm);
}

bool is_at_rest(const FibrilRecord& fibril) {
  return fibril.state == FibrilState::held || fibril.state == FibrilState::selecting ||
         (fibril.state == FibrilState::at_channel && !fibril.waits_anew);
}

AwaitedFibrils awaited_fibrils_on(Processor& processor, SessionState& session) {
  AwaitedFibrils found;
  for (FibrilRecord* fibril = processor.first_of(session); fibril; fibril = fibril->next) {
    if (fibril->is_awaited && (waits_for_outside_event(*fibril) || (fibril->extra_ && fibril->extra_->resident)))
      fibril->is_awaited = false;
    if (!fibril->is_awaited) continue;
    found.is_busy = found.is_busy || !is_at_rest(*fibril);
    found.progress += fibril->id + fibril->slices;
  }
  return found;
}

}  // namespace

bool PendingWork::look_if_due(SessionState& session) {
  if (session.home->now_ns() < findings_->next_look_ns) return false;
  findings_->next_look_ns = session.home->now_ns() + survey_patience_ns;
  survey<AwaitedFibrils>(
      *session.home, session, [&session](Processor& processor) { return awaited_fibrils_on(processor, session); },
      [&session, findings = findings_](const std::vector<AwaitedFibrils>& parts) {
        std::uint64_t progress = 0;
        for (const AwaitedFibrils& part : parts) progress += part.progress;
        const bool is_busy = std::ranges::any_of(parts, &AwaitedFibrils::is_busy);
        findings->equal_surveys = is_busy ? 0 : progress == findings->progress ? findings->equal_surveys + 1 : 1;
        findings->progress = progress;
        const std::uint64_t now_ns = monotonic_ns();
        const std::uint64_t pause_ns = std::min((now_ns - findings->began_ns) / 10, work_look_ns_max) +
                                       work_look_ns_per_fibril * session.fibrils.load();
        findings->next_look_ns = is_busy ? now_ns + pause_ns : 1;
      });
  return true;
}

}  // namespace m31::runtime
