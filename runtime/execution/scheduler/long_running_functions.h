// LongRunningFunctions: those whose fibrils had a slice that no fuel could end in time (work_stealing.cc). Their next fibrils begin in the long-running workers.
// Any thread. Pointers are compared, never followed: one of a session that is gone may be another function's now, which at worst begins
// there without need.
#pragma once

#include <atomic>
#include <cstddef>
#include <mutex>
#include <unordered_set>

#include "kernel/types/core.h"

namespace m31::runtime {

class LongRunningFunctions {
 public:
  void add(const core::FnInstance* function) {
    std::lock_guard lock(mutex_);
    if (functions_.size() < most) functions_.insert(function);
    has_some_.store(true, std::memory_order_relaxed);
  }
  bool contains(const core::FnInstance* function) {
    if (!has_some_.load(std::memory_order_relaxed)) [[likely]] return false;
    std::lock_guard lock(mutex_);
    return functions_.contains(function);
  }

 private:
  static constexpr std::size_t most = 1000;
  std::atomic<bool> has_some_{false};
  std::mutex mutex_;
  std::unordered_set<const core::FnInstance*> functions_;
};

}  // namespace m31::runtime
