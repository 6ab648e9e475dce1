// SessionGate: lets other threads run a task on the processor of a session, for as long as the session exists.
//
// Thread: any.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>

#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {

class SessionGate {
 public:
  explicit SessionGate(SessionState& session) : session_(&session) {}

  // The session calls this before it ends its fibrils, and then waits for the tasks that were accepted.
  void close() {
    const std::lock_guard lock(mutex_);
    session_ = nullptr;
  }

  // No thread drives the processor of a session without fibrils, so that one accepts no task. Even an accepted task may
  // wait for long: the session may be blocked in its output, or its last fibril may have just ended.
  enum class Entry : std::uint8_t { accepted, has_no_fibrils, refused };
  Entry post(std::function<void(Processor&, SessionState&)> task) {
    constexpr unsigned waiting_max = 16;
    const std::lock_guard lock(mutex_);
    if (!session_) return Entry::refused;
    if (session_->fibrils.load() == 0) return Entry::has_no_fibrils;
    if (*waiting_ >= waiting_max) return Entry::refused;
    ++*waiting_;
    session_->messages_in_flight.fetch_add(1, std::memory_order_relaxed);
    session_->home->mailbox().post([session = session_, waiting = waiting_, task = std::move(task)] {
      --*waiting;
      task(*session->home, *session);
      session->messages_in_flight.fetch_sub(1, std::memory_order_release);
    });
    return Entry::accepted;
  }

  // Calls `look` on this thread, unless the gate is closed. It may only use what any thread may.
  void if_open(const std::function<void(SessionState&)>& look) {
    const std::lock_guard lock(mutex_);
    if (session_) look(*session_);
  }

 private:
  std::mutex mutex_;
  SessionState* session_;
  const std::shared_ptr<std::atomic<unsigned>> waiting_ = std::make_shared<std::atomic<unsigned>>(0);
};

}  // namespace m31::runtime
