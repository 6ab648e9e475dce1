// Leaving frames: to a handler, or for good. For the interpreter only.
#pragma once

#include <string_view>

#include "kernel/vm/layout.h"

namespace m31::vm {

// Goes to the handler of fibril.error, leaving frames; keeps the trace of where it was raised. False when there is no handler.
// An error that a handler raises again, as `finally` does, keeps the trace that it has, and so does one that was received from another fibril.
bool unwind(Fibril& f);
// The trace that the fibril has is that of fibril.error, also when that is raised again.
void name_trace(Fibril& f);
// Empties the trace, and keeps what it had among the earlier ones.
void set_trace_aside(RareParts& rare);
// The fibril ends with fibril.error.
RunStatus end_trapped(Fibril& f);
// Ended by a limit or from outside: no handler sees it.
RunStatus end_killed(Fibril& f, ErrorKind kind, std::string_view message);

}  // namespace m31::vm
