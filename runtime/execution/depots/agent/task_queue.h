// TaskQueue: the tasks that the owner has started at a depot, and what it has said about them since. Thread: any.
#pragma once

#include <condition_variable>
#include <deque>
#include <map>
#include <memory>
#include <mutex>

#include "runtime/execution/depots/depot_messages.h"

namespace m31::runtime::depot {

struct Task {
  StageId stage = 0;
  dataflow::TaskId id = 0;
  dataflow::KeySpan keys;
  bool is_for_owner = false;
  Arrangement arrangement;
  KeyBounds bounds;
  std::string permit;
  std::shared_ptr<const std::vector<Source>> sources = std::make_shared<std::vector<Source>>();
  std::shared_ptr<const std::string> job;
};

class TaskQueue {
 public:
  // Returns whether all threads are busy, so that another one is needed.
  bool start(StageId stage, Start order);
  void proceed(StageId stage, dataflow::TaskId task);
  void cancel(StageId stage, dataflow::TaskId task);

  // ---- for the threads that run them. The first two wait.
  Task next();
  bool may_report(const Task& task);  // Returns false if it was cancelled.
  void end(const Task& task);

 private:
  using Name = std::pair<StageId, dataflow::TaskId>;

  std::mutex mutex_;
  std::condition_variable changed_;
  std::map<StageId, Task> latest_;
  std::deque<Task> waiting_;
  std::map<Name, unsigned> credits_;  // A task that is missing here was cancelled.
  std::size_t unfinished_ = 0, threads_ = 0;
};

}  // namespace m31::runtime::depot
