#include "kernel/dataflow/sorting/lent_cores.h"

#include <mutex>

#include "kernel/base/cancel.h"
#include "kernel/vm/layout.h"

namespace m31::dataflow {
namespace {

// A thread may start after all is done, so it keeps this alive, and only uses `work` while it has a part.
class SharedParts final : public Canceller {
 public:
  SharedParts(std::size_t count, const std::function<void(std::size_t)>& work, std::shared_ptr<vm::Signal> ended)
      : count_(count), work_(work), ended_(std::move(ended)) {}

  void take_parts() {
    for (std::unique_lock lock(mutex_); next_ < count_ && !error_; ended_->raise()) {
      ++running_;
      outside(lock, [this, part = next_++] { work_(part); });
      --running_;
    }
  }

  void await_others() {
    std::unique_lock lock(mutex_);
    while (running_ > 0) outside(lock, [this] { ended_->await_briefly(), cancellation_point(); });
    if (error_) std::rethrow_exception(error_);
  }

  bool is_cancelled(std::size_t) override {
    const std::lock_guard lock(mutex_);
    return error_ != nullptr;
  }

 private:
  void outside(std::unique_lock<std::mutex>& lock, auto step) {
    lock.unlock();
    try {
      step();
      lock.lock();
    } catch (...) {
      lock.lock();
      if (!error_) error_ = std::current_exception();
    }
  }

  const std::size_t count_;
  const std::function<void(std::size_t)>& work_;
  const std::shared_ptr<vm::Signal> ended_;
  std::mutex mutex_;  // It guards the rest.
  std::size_t next_ = 0, running_ = 0;
  std::exception_ptr error_;
};

}  // namespace

LentCores::LentCores(vm::Fibril& fibril, std::size_t items) {
  constexpr std::size_t items_per_core_min = 1 << 16;
  if (items >= 2 * items_per_core_min && fibril.host) scratch_ = fibril.host->scratch(fibril);
  if (scratch_) count_ = std::min<std::size_t>(scratch_->thread_count(), items / items_per_core_min);
}

void LentCores::run(std::size_t parts, const std::function<void(std::size_t)>& work) const {
  if (count_ == 1) {
    for (std::size_t part = 0; part < parts; ++part) work(part);
    return;
  }
  const auto shared = std::make_shared<SharedParts>(parts, work, scratch_->make_signal());
  try {
    for (std::size_t core = 1; core < std::min(count_, parts); ++core)
      scratch_->submit([shared] {
        const CancelScope scope(shared.get());
        shared->take_parts();
      });
  } catch (const std::bad_alloc&) {  // NOLINT(bugprone-empty-catch): fewer threads do the work
  }
  shared->take_parts();
  shared->await_others();
}

}  // namespace m31::dataflow
