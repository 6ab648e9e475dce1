// Understudy: the thread that drives a session's processor between cells, while fibrils are left from them.
//
// The processor is the stage. A cell takes it first, and leaves it afterwards; who has it enters the processor.
#pragma once

#include <atomic>
#include <condition_variable>
#include <mutex>
#include <thread>

namespace m31::runtime {

struct SessionState;

class Understudy {
 public:
  explicit Understudy(SessionState& session) : session_(session) {}
  ~Understudy() { end(); }

  void take_stage();                   // waits for the end of a turn
  void leave_stage(bool may_go_on);    // whether fibrils live on without a cell
  void end();                          // the thread; the stage is free then

 private:
  void serve();
  bool has_work() const;

  SessionState& session_;
  std::mutex stage_;
  std::condition_variable changed_;
  std::atomic<bool> is_wanted_{false}, ending_{false};   // the stage, by a cell
  std::thread thread_;
};

}  // namespace m31::runtime
