// The progress of a cell that has been running for a while.
#pragma once

#include <cstdint>

#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {

struct LastProgress {
  std::uint64_t done = 0, since_ns = 0;
};

// Emits how far the cell's input has been read. If it reads nothing, the event has the time and the number of fibrils.
void report_progress(SessionState& session, std::uint64_t elapsed_ns, LastProgress& last);

}  // namespace m31::runtime
