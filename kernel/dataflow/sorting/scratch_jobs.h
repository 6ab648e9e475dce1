// ScratchJobs: what a fibril shares with the jobs that work for it on the threads of a vm::Scratch. The fibril is woken
// after each job, and the first failure of a job is kept for it.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "kernel/vm/native.h"
#include "kernel/vm/scratch.h"

namespace m31::dataflow {

// This is thrown if the scratch file cannot be written or read.
struct ScratchFailure {
  std::string message;
};

class ScratchJobs : public std::enable_shared_from_this<ScratchJobs> {
 public:
  // Errors begin with `function`.
  ScratchJobs(std::shared_ptr<vm::Scratch> lent, std::string_view function)
      : scratch(std::move(lent)), function_(function) {}
  virtual ~ScratchJobs() = default;
  ScratchJobs(const ScratchJobs&) = delete;

  std::string_view function() const { return function_; }
  void abandon() { is_abandoned_ = true; }  // Jobs that have not begun are skipped.
  bool is_abandoned() const { return is_abandoned_; }

  // ---- REQUIRES: the mutex is locked.
  void submit(std::function<void()> body);  // This object lives until the job has ended.
  unsigned job_count() const { return job_count_; }
  bool has_failed() const { return failure_.has_value(); }
  vm::NativeStatus raise(vm::NativeCall& call) const;
  vm::NativeStatus wait(vm::NativeCall& call);
  void unlock_and_wake(std::unique_lock<std::mutex>& lock);

  const std::shared_ptr<vm::Scratch> scratch;
  std::mutex mutex;

 private:
  // It is called after each job, with the mutex locked, unless the work has failed or is abandoned.
  virtual void start_due_jobs() {}
  void run(const std::function<void()>& body);

  const std::string function_;
  std::atomic<bool> is_abandoned_{false};
  unsigned job_count_ = 0;
  std::optional<std::string> failure_;  // It is empty if there was no memory.
  std::function<void()> wake_;
};

}  // namespace m31::dataflow
