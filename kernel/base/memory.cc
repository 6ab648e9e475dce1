#include "kernel/base/memory.h"

#include <malloc.h>
#include <sys/mman.h>

#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <new>
#include <unistd.h>

#include "kernel/base/prefault.h"

namespace m31 {

namespace {

constexpr std::size_t huge_page_bytes = std::size_t{2} << 20;
// The reserve is never touched: it takes room for addresses, and no memory.
constexpr std::size_t reserve_bytes = std::size_t{8} << 20, small_bytes_max = std::size_t{64} << 10, asked_every_bytes = std::size_t{64} << 20;

std::atomic<bool (*)(std::size_t)> may_take_now{nullptr};
std::atomic<std::size_t> taken_since_asked{0};
std::atomic<bool> was_refused{false};
std::atomic<void*> reserve{nullptr};
std::atomic<std::size_t> failures{0};

bool use_reserve() {
  void* const memory = reserve.exchange(nullptr);
  if (memory) ::munmap(memory, reserve_bytes);
  return memory != nullptr;
}

void ask_for(std::size_t bytes) {
  if (taken_since_asked.fetch_add(bytes, std::memory_order_relaxed) + bytes < asked_every_bytes) return;
  taken_since_asked.store(0, std::memory_order_relaxed);
  bool (*const may_take)(std::size_t) = may_take_now.load(std::memory_order_relaxed);
  const bool is_refused = may_take && !may_take(bytes);
  // After one refusal there is room to collect. Not after each, or who tries again would get all that it wants.
  if (was_refused.exchange(is_refused) && is_refused) taken_since_asked.store(asked_every_bytes, std::memory_order_relaxed);
  if (is_refused) fail_to_allocate();
}

void advise_huge_pages(void* memory, std::size_t bytes, int advice) {
  const std::uintptr_t begin = (reinterpret_cast<std::uintptr_t>(memory) + huge_page_bytes - 1) & ~(huge_page_bytes - 1);
  const std::uintptr_t end = (reinterpret_cast<std::uintptr_t>(memory) + bytes) & ~(huge_page_bytes - 1);
  if (begin < end) ::madvise(reinterpret_cast<void*>(begin), end - begin, advice);
}

void* or_throw(void* memory) {
  if (!memory) fail_to_allocate();
  return memory;
}

}  // namespace

void* take_memory(std::size_t bytes) {
  if (bytes >= 2 * huge_page_bytes) return take_huge_pages(bytes);
  if (bytes > small_bytes_max) ask_for(bytes);
  void* const memory = std::malloc(bytes);
  if (!memory && bytes <= small_bytes_max && use_reserve()) return take_memory(bytes);
  return or_throw(memory);
}

void* resize_memory(void* memory, std::size_t old_bytes, std::size_t bytes) {
  if (bytes > old_bytes) ask_for(bytes - old_bytes);
  return or_throw(std::realloc(memory, bytes));
}

void* take_huge_pages(std::size_t bytes) {
  // To whole pages, or the rest would come in small ones.
  const std::size_t whole = (bytes + huge_page_bytes - 1) & ~(huge_page_bytes - 1);
  if (whole < bytes) fail_to_allocate();
  ask_for(whole);
  void* const memory = or_throw(std::aligned_alloc(huge_page_bytes, whole));
  ::madvise(memory, whole, MADV_HUGEPAGE);
  return memory;
}

void* take_zeroed_memory(std::size_t bytes) {
  // From here on malloc asks the kernel each time; smaller memory may have been used before.
  constexpr std::size_t fresh_bytes_min = std::size_t{33} << 20;
  if (bytes < fresh_bytes_min) {
    void* const memory = take_memory(bytes);
    if (bytes >= 2 * huge_page_bytes) prefault(memory, bytes);
    return std::memset(memory, 0, bytes);
  }
  ask_for(bytes);
  void* const memory = or_throw(std::calloc(bytes, 1));
  // calloc aligns to nothing large: what lies between whole pages is advised.
  advise_huge_pages(memory, bytes, MADV_HUGEPAGE);
  return memory;
}

void prefer_huge_pages(void* memory, std::size_t bytes) {
  if (bytes < 2 * huge_page_bytes) return;
  // All of malloc's mapping: advice for a part would split it, and realloc could not move it any more.
  const auto page_bytes = static_cast<std::uintptr_t>(::getpagesize());
  const auto at = reinterpret_cast<std::uintptr_t>(memory);
  ::madvise(reinterpret_cast<void*>(at & ~(page_bytes - 1)), at % page_bytes + ::malloc_usable_size(memory), MADV_HUGEPAGE);
}

void discard_pages(void* memory, std::size_t bytes) { advise_huge_pages(memory, bytes, MADV_DONTNEED); }

void ask_before_memory(bool (*may_take)(std::size_t bytes)) { may_take_now.store(may_take, std::memory_order_relaxed); }

void fail_to_allocate() {
  failures.fetch_add(1, std::memory_order_relaxed);
  throw std::bad_alloc();
}

std::size_t allocation_failures() { return failures.load(std::memory_order_relaxed); }

void keep_memory_reserve() {
  if (reserve.load(std::memory_order_relaxed)) return;
  void* const memory = ::mmap(nullptr, reserve_bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (memory == MAP_FAILED) return;
  void* none = nullptr;
  if (!reserve.compare_exchange_strong(none, memory)) ::munmap(memory, reserve_bytes);
  std::set_new_handler([] {
    if (!use_reserve()) fail_to_allocate();
  });
}

}  // namespace m31
