#include "kernel/dataflow/sorting/scratch_jobs.h"

#include <new>

namespace m31::dataflow {
namespace {

template <class Step>
std::optional<std::string> failure_of_step(const Step& step) {
  try {
    step();
    return std::nullopt;
  } catch (ScratchFailure& failure) {
    return std::move(failure.message);
  } catch (const std::bad_alloc&) {
    return std::string();
  }
}

}  // namespace

void ScratchJobs::submit(std::function<void()> body) {
  scratch->submit([self = shared_from_this(), body = std::move(body)] { self->run(body); });
  ++job_count_;
}

void ScratchJobs::run(const std::function<void()>& body) {
  std::optional<std::string> failure = is_abandoned_ ? std::nullopt : failure_of_step(body);
  std::unique_lock lock(mutex);
  --job_count_;
  if (!failure_) failure_ = std::move(failure);
  if (!failure_ && !is_abandoned_) failure_ = failure_of_step([this] { start_due_jobs(); });
  unlock_and_wake(lock);
}

vm::NativeStatus ScratchJobs::raise(vm::NativeCall& call) const {
  const std::string why = failure_.value_or("");
  return why.empty() ? call.raise(ErrorKind::limit_exceeded, function_ + ": there is not enough memory")
                     : call.raise(ErrorKind::io_error, function_ + ": " + why);
}

vm::NativeStatus ScratchJobs::wait(vm::NativeCall& call) {
  wake_ = scratch->wake_of(call.fibril);
  return vm::NativeStatus::blocked;
}

void ScratchJobs::unlock_and_wake(std::unique_lock<std::mutex>& lock) {
  const std::function<void()> wake = std::exchange(wake_, nullptr);
  lock.unlock();
  if (wake) wake();
}

}  // namespace m31::dataflow
