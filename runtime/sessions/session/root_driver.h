// RootDriver: runs a session's processor on the thread in `eval`, until the root fibril of a cell has ended. Meanwhile
// it reports progress and lost errors, and looks for deadlocks and for Ctrl-C.
#pragma once

#include "runtime/execution/liveness/deadlock.h"
#include "runtime/execution/scheduler/session_state.h"
#include "runtime/sessions/session/watchable.h"

namespace m31::runtime {

class RootDriver {
 public:
  RootDriver(SessionState& state, Watchable& watchable) : state_(state), watchable_(watchable) {}

  void drive();  // It also returns when a fibril has reached a breakpoint.
  // Lets the fibrils of a script finish their work (liveness/pending_work.h), if its root has succeeded.
  void await_pending_work();
  // Waits briefly for output that fibrils on other processors sent before the root ended. A fibril that goes on
  // printing is not waited for.
  void hear_the_rest();
  // Ends all fibrils of the cell, and waits until they are gone.
  void stop_cell(const Cell& cell);

 private:
  SessionState& state_;
  Watchable& watchable_;
  DeadlockWatch deadlock_watch_;
};

}  // namespace m31::runtime
