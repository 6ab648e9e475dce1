// PendingAnswer: the answer to a lookup, on its way from the thread that receives it to the one that has asked.
#pragma once

#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

namespace m31::dataflow {

class PendingAnswer {
 public:
  void set(std::string bytes) {
    std::unique_lock lock(mutex_);
    bytes_ = std::move(bytes);
    const std::function<void()> wake = std::exchange(wake_, nullptr);
    lock.unlock();
    if (wake) wake();
  }

  // If it returns nothing, the result of `make_wake` is called later.
  template <class MakeWake>
  std::optional<std::string> take(MakeWake make_wake) {
    const std::lock_guard lock(mutex_);
    if (!bytes_) wake_ = make_wake();
    return std::exchange(bytes_, std::nullopt);
  }

 private:
  std::mutex mutex_;
  std::optional<std::string> bytes_;
  std::function<void()> wake_;
};

}  // namespace m31::dataflow
