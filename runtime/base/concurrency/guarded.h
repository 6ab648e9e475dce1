// Guarded: a small value that any thread may read or replace.
#pragma once

#include <mutex>
#include <utility>

namespace m31::runtime {

template <class T>
class Guarded {
 public:
  T get() const {
    const std::lock_guard lock(mutex_);
    return value_;
  }
  void set(T value) {
    const std::lock_guard lock(mutex_);
    std::swap(value_, value);
  }

 private:
  mutable std::mutex mutex_;
  T value_{};
};

}  // namespace m31::runtime
