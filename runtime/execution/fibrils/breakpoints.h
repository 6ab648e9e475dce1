// The fibrils of a session that wait in `breakpoint()`. Any thread may use it.
#pragma once

#include <atomic>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "runtime/execution/fibrils/shown_calls.h"

namespace m31::runtime {

struct Cell;
struct PendingCall;
class Processor;

class Breakpoints {
 public:
  struct Reached {
    std::vector<ShownCall> calls;
    std::shared_ptr<PendingCall> pending;
    void resume() const;
  };

  // Only the fibrils of this cell wait, and others print their variables. Those that have not been taken go on.
  void pause_in(const Cell* cell);
  vm::HostStatus reach(Processor& processor, vm::HostCall& call);
  bool has_reached() const { return has_reached_.load(std::memory_order_acquire); }
  std::optional<Reached> take();

  std::atomic<bool> is_open{false};  // The prompt is at one, and the session's own processor stands still.

 private:
  std::mutex mutex_;
  const Cell* cell_ = nullptr;
  std::deque<Reached> reached_;
  std::atomic<bool> has_reached_{false};
};

}  // namespace m31::runtime
