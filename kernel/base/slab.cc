#include "kernel/base/slab.h"

#include <atomic>
#include <cstdlib>
#include <mutex>
#include <new>
#include <vector>

#include "kernel/base/ensure.h"
#include "kernel/base/memory.h"

namespace m31 {

namespace {

constexpr std::size_t small_page_bytes = 4096, likely_from_bytes = slab_bytes_max / 4, slabs_ahead = 4;

struct Ready {
  std::mutex mutex;                              // guards:
  std::vector<std::byte*> slabs;
};
Ready& ready = *new Ready;                       // for as long as any thread lives
std::atomic<void (*)()> caller{nullptr};

void call_for_slabs() {
  if (void (*call)() = caller.load(std::memory_order_relaxed)) call();
}

}  // namespace

std::byte* take_slab(std::size_t bytes) {
  ENSURE(bytes <= slab_bytes_max, bytes);
  if (bytes >= likely_from_bytes) call_for_slabs();
  if (bytes < slab_bytes_max) {
    auto* slab = static_cast<std::byte*>(std::aligned_alloc(64, bytes));
    if (!slab) fail_to_allocate();
    return slab;
  }
  std::lock_guard lock(ready.mutex);
  if (ready.slabs.empty()) return static_cast<std::byte*>(take_huge_pages(bytes));
  std::byte* slab = ready.slabs.back();
  ready.slabs.pop_back();
  return slab;
}

void call_for_slabs_with(void (*call)()) { caller.store(call, std::memory_order_relaxed); }

bool touch_slab_ahead() {
  {
    std::lock_guard lock(ready.mutex);
    if (ready.slabs.size() >= slabs_ahead) return false;
  }
  std::byte* slab = nullptr;
  try {
    slab = static_cast<std::byte*>(take_huge_pages(slab_bytes_max));
  } catch (const std::bad_alloc&) {              // whoever wants one will be told
    return false;
  }
  for (std::size_t at = 0; at < slab_bytes_max; at += small_page_bytes) static_cast<volatile std::byte*>(slab)[at] = std::byte{0};
  std::lock_guard lock(ready.mutex);
  ready.slabs.push_back(slab);
  return true;
}

}  // namespace m31
