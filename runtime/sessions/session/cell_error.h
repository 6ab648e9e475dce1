// Reports the error that has ended a cell, with what the session knows about its cause.
#pragma once

#include "runtime/execution/fibrils/fibril_record.h"
#include "runtime/execution/scheduler/session_state.h"
#include "runtime/session.h"

namespace m31::runtime {

// `root` is the main fibril of the cell, and has raised the error.
Event error_of_cell(const FibrilRecord& root, const SessionState& session);

}  // namespace m31::runtime
