// ThreadWatch: how much of the time that has passed a thread has spent on a core.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <ctime>

namespace m31 {

class ThreadWatch {
 public:
  struct Reading {
    std::uint64_t passed_ns = 0, busy_ns = 0;
  };

  // On another thread than the one that has made the watch, all of the time counts as busy.
  Reading read() const {
    const std::uint64_t busy_ns = thread_ == this_thread() ? thread_ns() - began_busy_ns_ : UINT64_MAX;
    const std::chrono::nanoseconds passed = std::chrono::steady_clock::now() - began_;
    const auto passed_ns = static_cast<std::uint64_t>(passed.count());
    return {passed_ns, std::min(passed_ns, busy_ns)};
  }

 private:
  static const void* this_thread() {
    static thread_local const char mark = 0;
    return &mark;
  }
  static std::uint64_t thread_ns() {
    timespec now{};
    ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return static_cast<std::uint64_t>(now.tv_sec) * 1'000'000'000 + static_cast<std::uint64_t>(now.tv_nsec);
  }

  const void* thread_ = this_thread();
  std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
  std::uint64_t began_busy_ns_ = thread_ns();
};

}  // namespace m31
