#include "runtime/sessions/session/background_driver.h"

#include <algorithm>

#include "runtime/base/io/blocking_pool.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {

bool BackgroundDriver::has_work() const {
  if (session_.breakpoints.is_open) return false;
  return session_.has_something_out() || session_.errors->has_some() || session_.is_durable || session_.delays_exit;
}

void BackgroundDriver::acquire() {
  is_wanted_.store(true);
  session_.home->interrupt();
  mutex_.lock();
}

void BackgroundDriver::release(bool may_go_on) {
  is_wanted_.store(false);
  mutex_.unlock();
  if (thread_.joinable())
    changed_.notify_one();
  else if (may_go_on && has_work())
    thread_ = start_quiet_thread([this] { serve(); });
}

void BackgroundDriver::end() {
  if (!thread_.joinable()) return;
  ending_.store(true);
  acquire();
  release(false);
  thread_.join();
}

void BackgroundDriver::serve() {
  std::unique_lock lock(mutex_);
  while (!ending_.load()) {
    if (is_wanted_.load() || !has_work()) {
      changed_.wait(lock);
      continue;
    }
    Processor& home = *session_.home;
    home.enter();
    while (!is_wanted_.load() && !ending_.load() && has_work()) {
      session_.end_for_signal();
      home.run_once();
      session_.errors->tell(session_, home.now_ns());
      if (is_wanted_.load()) break;
      session_.reclaim.look_if_due(home, session_);
      const std::uint64_t look_ns = session_.reclaim.next_look_ns(), error_ns = session_.errors->next_ns();
      home.idle(look_ns && error_ns ? std::min(look_ns, error_ns) : std::max(look_ns, error_ns));
    }
    home.leave();
    // The lock is not fair: let the thread that asked have it.
    if (is_wanted_.load()) changed_.wait(lock);
  }
}

}  // namespace m31::runtime
