// What the user reads about a deadlock: who waits, which variable holds the other end, and what to change. Fibrils that
// wait at the same place are reported together, and only a few places are shown. Pure.
#pragma once

#include <vector>

#include "kernel/syntax/diagnostic.h"
#include "runtime/execution/liveness/blocked_fibrils.h"

namespace m31::runtime {

// Returns the program's wait as the message, with advice, and a note for each place where others wait.
// REQUIRES: blocked.root().
syntax::Diagnostic deadlock_error(const BlockedFibrils& blocked);

// Returns the warnings about fibrils that are terminated while the program goes on.
std::vector<syntax::Diagnostic> deadlock_warnings(const BlockedFibrils& blocked);

}  // namespace m31::runtime
