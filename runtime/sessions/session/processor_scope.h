// ProcessorScope: while it lives, the calling thread drives the session's processor and `sink` receives the session's
// events. Before and after that, the background driver runs the fibrils that earlier cells have left.
#pragma once

#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/session_state.h"
#include "runtime/session.h"
#include "runtime/sessions/session/background_driver.h"

namespace m31::runtime {

class ProcessorScope {
 public:
  // `fibrils_outlive_cell` specifies whether the background driver takes over afterwards.
  ProcessorScope(SessionState& session, BackgroundDriver& driver, const EventSink& sink, bool fibrils_outlive_cell)
      : session_(session), driver_(driver), fibrils_outlive_cell_(fibrils_outlive_cell) {
    driver_.acquire();
    session_.home->enter();
    session_.sink = &sink;
  }
  ~ProcessorScope() {
    session_.sink = nullptr;
    session_.home->leave();
    driver_.release(fibrils_outlive_cell_);
  }
  ProcessorScope(const ProcessorScope&) = delete;
  ProcessorScope& operator=(const ProcessorScope&) = delete;

 private:
  SessionState& session_;
  BackgroundDriver& driver_;
  bool fibrils_outlive_cell_;
};

}  // namespace m31::runtime
