#include "kernel/base/prefault.h"

#include <sys/mman.h>

#include <array>
#include <atomic>
#include <cstdint>
#include <mutex>

namespace m31 {

namespace {

constexpr std::size_t prefault_step_bytes = std::size_t{2} << 20;

struct Hint {
  char* begin = nullptr;
  std::size_t steps = 0;
};

std::atomic<void (*)()> wake_prefaulter{nullptr};
std::mutex hints_mutex;
std::array<Hint, 8> hints;  // a ring, in which a new one replaces the oldest
std::size_t next_hint = 0;

}  // namespace

void prefault(void* memory, std::size_t bytes) {
  const std::size_t skipped = -reinterpret_cast<std::uintptr_t>(memory) % prefault_step_bytes;
  void (*const wake)() = wake_prefaulter.load(std::memory_order_relaxed);
  if (!wake || bytes < skipped + prefault_step_bytes) return;
  {
    const std::lock_guard lock(hints_mutex);
    hints[next_hint++ % hints.size()] = {static_cast<char*>(memory) + skipped, (bytes - skipped) / prefault_step_bytes};
  }
  wake();
}

void call_for_prefaults_with(void (*wake)()) { wake_prefaulter.store(wake, std::memory_order_relaxed); }

bool prefault_some() {
  std::unique_lock lock(hints_mutex);
  for (std::size_t i = 0; i < hints.size(); ++i) {
    Hint& hint = hints[(next_hint + i) % hints.size()];
    if (hint.steps == 0) continue;
    // From its end: who fills it begins at the other, and a page that both fault in is cleared twice.
    char* const pages = hint.begin + --hint.steps * prefault_step_bytes;
    lock.unlock();
    ::madvise(pages, prefault_step_bytes, MADV_POPULATE_WRITE);
    return true;
  }
  return false;
}

}  // namespace m31
