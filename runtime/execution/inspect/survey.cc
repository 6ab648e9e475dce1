#include "runtime/execution/inspect/survey.h"

#include "runtime/execution/scheduler/scheduler.h"

namespace m31::runtime {

std::vector<Processor*> processors_of(const SessionState& session, const Processor& asker) {
  std::vector<Processor*> others;
  for (std::uint16_t i = 0; i < session.home->scheduler().processor_count(); ++i) {
    Processor& each = session.home->scheduler().processor(i);
    if (&each != &asker && (each.takes_work() || &each == session.home)) others.push_back(&each);
  }
  return others;
}

}  // namespace m31::runtime
