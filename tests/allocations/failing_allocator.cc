#include "tests/allocations/failing_allocator.h"

#include <cstdlib>
#include <new>
#include <utility>

namespace {

thread_local std::size_t countdown = 0;
thread_local bool fails_again = false;

void count_allocation() {
  if (countdown == 0) return;
  if (--countdown == 0) throw std::bad_alloc();
}

}  // namespace

namespace m31::test {

void fail_allocation_after(std::size_t count) { countdown = count + 1; }
bool has_failed_allocation() {
  fails_again = false;
  return std::exchange(countdown, 0) == 0;
}

}  // namespace m31::test

void* operator new(std::size_t size) {
  count_allocation();
  return std::malloc(size);
}
void* operator new(std::size_t size, const std::nothrow_t&) noexcept { return std::malloc(size); }
void* operator new[](std::size_t size) { return operator new(size); }
void operator delete(void* memory) noexcept { std::free(memory); }
void operator delete(void* memory, std::size_t) noexcept { std::free(memory); }
void operator delete[](void* memory) noexcept { std::free(memory); }
void operator delete[](void* memory, std::size_t) noexcept { std::free(memory); }

void* real_take_memory(std::size_t size) asm("__real__ZN3m3111take_memoryEm");
void* failing_take_memory(std::size_t size) asm("__wrap__ZN3m3111take_memoryEm");

// The collector asks again for less, so that has to fail too.
void* failing_take_memory(std::size_t size) {
  if (std::exchange(fails_again, false)) throw std::bad_alloc();
  fails_again = countdown == 1;
  count_allocation();
  return real_take_memory(size);
}
