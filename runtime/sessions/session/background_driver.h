// BackgroundDriver: the thread that drives a session's processor between cells, while fibrils are left from them.
//
// A cell calls acquire() before it enters the processor, and release() after it has left.
#pragma once

#include <atomic>
#include <condition_variable>
#include <mutex>
#include <thread>

namespace m31::runtime {

struct SessionState;

class BackgroundDriver {
 public:
  explicit BackgroundDriver(SessionState& session) : session_(session) {}
  ~BackgroundDriver() { end(); }

  void acquire();                // waits for the end of an iteration
  void release(bool may_go_on);  // whether fibrils live on without a cell
  void end();                    // the thread; the processor is free then

 private:
  void serve();
  bool has_work() const;

  SessionState& session_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::atomic<bool> is_wanted_{false}, ending_{false};  // the processor, by a cell
  std::thread thread_;
};

}  // namespace m31::runtime
