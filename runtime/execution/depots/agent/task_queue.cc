#include "runtime/execution/depots/agent/task_queue.h"

namespace m31::runtime::depot {

bool TaskQueue::start(StageId stage, Start order) {
  constexpr unsigned untaken_results_max = 2;
  const std::lock_guard lock(mutex_);
  Task& task = latest_[stage];
  task = {stage,
          order.task,
          order.keys,
          order.is_for_owner,
          order.arrangement,
          std::move(order.bounds),
          std::move(order.permit),
          order.sources ? std::make_shared<std::vector<Source>>(std::move(*order.sources)) : task.sources,
          order.job ? std::make_shared<std::string>(*order.job) : task.job};
  waiting_.push_back(task);
  credits_[{stage, task.id}] = untaken_results_max;
  changed_.notify_all();
  if (++unfinished_ <= threads_) return false;
  ++threads_;
  return true;
}

void TaskQueue::proceed(StageId stage, dataflow::TaskId task) {
  const std::lock_guard lock(mutex_);
  if (const auto found = credits_.find({stage, task}); found != credits_.end()) ++found->second;
  changed_.notify_all();
}

void TaskQueue::cancel(StageId stage, dataflow::TaskId task) {
  const std::lock_guard lock(mutex_);
  credits_.erase({stage, task});
  changed_.notify_all();
}

Task TaskQueue::next() {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [&] { return !waiting_.empty(); });
  Task task = std::move(waiting_.front());
  waiting_.pop_front();
  return task;
}

bool TaskQueue::may_report(const Task& task) {
  const Name name{task.stage, task.id};
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [&] { return !credits_.contains(name) || credits_[name] > 0; });
  if (!credits_.contains(name)) return false;
  --credits_[name];
  return true;
}

void TaskQueue::end(const Task& task) {
  const std::lock_guard lock(mutex_);
  credits_.erase({task.stage, task.id});
  --unfinished_;
}

}  // namespace m31::runtime::depot
