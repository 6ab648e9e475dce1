#include "runtime/sessions/session/root_driver.h"

#include "runtime/execution/liveness/pending_work.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/sessions/session/progress_report.h"

namespace m31::runtime {
namespace {

constexpr std::uint64_t first_progress_ns = 500'000'000, progress_every_ns = 200'000'000;
constexpr std::uint64_t pause_after_ns = 2'000'000, pause_when_busy_after_ns = 50'000'000,
                        rest_heard_for_ns = 50'000'000;

// Its jobs get SIGINT after it is marked, so that no fibril takes their end for an error. They get it before its
// fibrils are killed, which would send SIGTERM.
void interrupt_cell(SessionState& session) {
  if (const Cell& cell = *session.root->cell; !cell.is_stopped.exchange(true)) {
    session.node->io().jobs().interrupt(cell);
    session.kill_cancelled_everywhere(*session.home);
  }
  session.kill_running_cell();
}

}  // namespace

void RootDriver::stop_cell(const Cell& cell) {
  state_.stop_cell(cell);
  hear_the_rest();
  state_.next_trouble.reset();  // One of its fibrils may have reported it from another processor.
}

void RootDriver::hear_the_rest() {
  const std::uint64_t until_ns = monotonic_ns() + rest_heard_for_ns;
  while (state_.messages_in_flight.load(std::memory_order_acquire) > 0 && monotonic_ns() < until_ns) {
    state_.home->run_once();
    if (state_.messages_in_flight.load(std::memory_order_acquire) > 0) state_.home->idle(until_ns);
  }
}

void RootDriver::await_pending_work() {
  if (state_.root_state != SessionState::Root::done || state_.trouble || !state_.has_awaited_fibrils) return;
  Processor& processor = *state_.home;
  PendingWork work;
  for (processor.run_once(); !work.is_done(); processor.run_once()) {
    state_.errors->tell(state_, processor.now_ns());
    if (state_.next_trouble) {
      state_.set_trouble(std::move(*std::exchange(state_.next_trouble, nullptr)));
      state_.root_state = SessionState::Root::unflushed;
      return;
    }
    if (state_.interrupted.load(std::memory_order_relaxed)) {
      interrupt_cell(state_);
      state_.root_state = SessionState::Root::interrupted;
      return;
    }
    if (work.look_if_due(state_) && state_.has_spoken) state_.emit({.kind = Event::Kind::pause});
    processor.idle(work.next_look_ns());
  }
}

void RootDriver::drive() {
  Processor& processor = *state_.home;
  deadlock_watch_.forget();
  state_.counted = state_.to_count = 0;
  const std::uint64_t began_ns = monotonic_ns();
  std::uint64_t progress_ns = began_ns + first_progress_ns, spoken_ns = 0;
  LastProgress last_progress;
  while (state_.root_state == SessionState::Root::running) {
    processor.run_once();
    state_.errors->tell(state_, processor.now_ns());
    if (processor.now_ns() >= progress_ns) {
      watchable_.cell_has_run_for(processor.now_ns() - began_ns);
      report_progress(state_, processor.now_ns() - began_ns, last_progress);
      progress_ns = processor.now_ns() + progress_every_ns;
    }
    if (state_.root_state != SessionState::Root::running) break;
    if (state_.breakpoints.has_reached() && !state_.interrupted && !state_.trouble) return hear_the_rest();
    if (state_.next_trouble) state_.fail_all(std::move(*std::exchange(state_.next_trouble, nullptr)));
    state_.reclaim.look_if_due(processor, state_);
    if (state_.interrupted.load(std::memory_order_relaxed)) interrupt_cell(state_);
    // The front end flushes soon, but not for each of the lines that arrive one by one from other processors. It also
    // does so while other fibrils keep this processor busy.
    if (state_.has_spoken && spoken_ns == 0) spoken_ns = processor.now_ns();
    if (spoken_ns != 0 &&
        processor.now_ns() >= spoken_ns + (processor.is_idle() ? pause_after_ns : pause_when_busy_after_ns)) {
      spoken_ns = 0;
      if (state_.has_spoken) state_.emit({.kind = Event::Kind::pause});
    }
    if (!processor.is_idle()) {
      deadlock_watch_.forget();
      continue;
    }
    deadlock_watch_.look(processor, state_);
    if (state_.root_state != SessionState::Root::running) break;
    std::uint64_t until_ns = progress_ns;
    for (std::uint64_t look_ns :
         {deadlock_watch_.next_look_ns(), state_.reclaim.next_look_ns(), state_.errors->next_ns()})
      if (look_ns && look_ns < until_ns) until_ns = look_ns;
    if (spoken_ns != 0) until_ns = std::min(until_ns, spoken_ns + pause_after_ns);
    processor.idle(until_ns);
  }
}

}  // namespace m31::runtime
