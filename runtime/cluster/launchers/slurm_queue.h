// SlurmQueue: finds out why jobs are pending. One squeue asks about all of them, and less often the longer they wait,
// because it burdens the controller of the cluster.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <functional>
#include <map>
#include <string>

#include "runtime/base/io/event_loop.h"
#include "runtime/base/processes/child_process.h"

namespace m31::runtime {

class SlurmQueue {
 public:
  using OnReason = std::function<void(const std::string& reason)>;

  explicit SlurmQueue(EventLoop& loop) : loop_(loop) {}
  SlurmQueue(const SlurmQueue&) = delete;
  ~SlurmQueue();

  void watch(const std::string& job, OnReason on_reason);  // REQUIRES: `job` is a number.
  void unwatch(const std::string& job) { jobs_.erase(job); }

 private:
  void ask_later();
  void ask();
  void read_answer();
  void end_squeue();

  EventLoop& loop_;
  std::map<std::string, OnReason> jobs_;
  EventLoop::TimerId timer_;
  std::chrono::milliseconds pause_{};
  ChildProcess squeue_;
  Fd output_;
  std::string answer_;
};

}  // namespace m31::runtime
