// FibrilLimit: how many fibrils a session may have at once. Without `--fibrils`, the limit grows in steps while there
// is memory to spare, so a runaway loop leaves some for the rest of the machine, whatever its fibrils hold.
//
// Thread: any, after `set`.
#pragma once

#include <atomic>
#include <cstddef>

namespace m31::runtime {

class FibrilLimit {
 public:
  // `given` is 0 for the default.
  void set(std::size_t given, bool (*has_spare_memory)()) {
    most_ = given == 0 ? step : given;
    has_spare_memory_ = given == 0 ? has_spare_memory : nullptr;
  }
  bool has_room_beyond(std::size_t fibrils) {
    std::size_t most = most_.load(std::memory_order_relaxed);
    if (fibrils < most) return true;
    if (!has_spare_memory_ || fibrils >= default_max || !has_spare_memory_()) return false;
    most_.compare_exchange_strong(most, most + step);
    return true;
  }
  std::size_t most() const { return most_.load(); }

 private:
  // The maximum stops a runaway loop within seconds on a large machine.
  static constexpr std::size_t step = 100'000, default_max = 2'000'000;

  std::atomic<std::size_t> most_{0};
  bool (*has_spare_memory_)() = nullptr;
};

}  // namespace m31::runtime
