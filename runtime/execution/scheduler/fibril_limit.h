// FibrilLimit: how many fibrils a session may have at once. Without `--fibrils`, that depends on the free memory, which
// is only measured when a session has many fibrils.
//
// Thread: any, after `set`.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>

namespace m31::runtime {

class FibrilLimit {
 public:
  using FreeBytes = std::size_t (*)();
  // `given` is 0 for the default.
  void set(std::size_t given, FreeBytes free_bytes) {
    most_ = given;
    free_bytes_ = free_bytes;
  }
  bool has_room_beyond(std::size_t fibrils) {
    const std::size_t most = most_.load(std::memory_order_relaxed);
    return most != 0 ? fibrils < most : fibrils < default_min || fibrils < measure();
  }
  std::size_t most() const { return most_.load(); }  // REQUIRES: it has been reached

 private:
  // An idle fibril takes less than half of `bytes_each`, so a runaway loop leaves memory for the rest of the machine.
  // The upper bound stops such a loop within seconds on a large machine.
  static constexpr std::size_t default_min = 100'000, default_max = 4'000'000, bytes_each = 2048;

  std::size_t measure() {
    return most_ = std::clamp(free_bytes_() / bytes_each / default_min * default_min, default_min, default_max);
  }

  std::atomic<std::size_t> most_{0};
  FreeBytes free_bytes_ = nullptr;
};

}  // namespace m31::runtime
