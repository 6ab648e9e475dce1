#include "runtime/execution/node/free_memory.h"

#include <malloc.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cstdint>

#include "runtime/base/machine/control_groups.h"
#include "runtime/base/machine/small_file.h"

namespace m31::runtime {

namespace {

constexpr std::size_t tight_limit_bytes = std::size_t{1} << 30;
constexpr int returned_block_bytes = 4 << 20;

std::atomic<std::size_t> process_bytes_max{0};  // 0: what the machine has
std::atomic<bool> limit_heeds_machine{false};

// Returns 0 if that is not known.
std::size_t own_resident_bytes() {
  const std::uint64_t pages = SmallFile("/proc/self/statm").number(" ");  // the second
  return pages == unknown_amount ? 0 : pages * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
}

}  // namespace

bool has_spare_memory() { return own_resident_bytes() <= free_memory_bytes(); }

void MemoryTrimmer::trim_if_grown(std::size_t kept_bytes) {
  constexpr std::ptrdiff_t growth_bytes_min = 48 << 20;
  const auto unexplained = [&] { return static_cast<std::ptrdiff_t>(own_resident_bytes() - kept_bytes); };
  if (const std::ptrdiff_t now = unexplained(); now < unexplained_bytes_ + growth_bytes_min) {
    unexplained_bytes_ = std::min(unexplained_bytes_, now);
    return;
  }
  ::malloc_trim(0);
  unexplained_bytes_ = unexplained();
}

void limit_memory(std::size_t bytes_max, bool heeds_machine) {
  limit_heeds_machine.store(heeds_machine);
  process_bytes_max.store(bytes_max);
  // Otherwise malloc keeps up to 64 MiB of freed memory for each thread, and that counts against the limit.
  if (bytes_max == 0 || bytes_max > tight_limit_bytes) return;
  ::mallopt(M_MMAP_THRESHOLD, returned_block_bytes);
  ::mallopt(M_TRIM_THRESHOLD, 2 * returned_block_bytes);
}

bool has_free_memory(std::size_t bytes) {
  if (bytes <= free_memory_bytes()) return true;
  return bytes < process_bytes_max.load() && ::malloc_trim(0) != 0 && bytes <= free_memory_bytes();
}

// A join, a grouping and a sort in a row hold their shares at the same time. Under a tight limit, halving what is left
// would starve the last one, whose tiny blocks would then need more memory for their index than they save.
std::size_t share_of_free_memory() {
  const std::size_t limit = process_bytes_max.load();
  if (limit == 0 || limit > tight_limit_bytes) return free_memory_bytes() / 2;
  constexpr std::size_t other_bytes = std::size_t{80} << 20;  // These are for the code, the heap and the readers.
  const std::size_t least = limit / 8, share = std::max(least, (limit - std::min(limit, other_bytes)) / 4);
  if (has_free_memory(2 * share)) return share;
  const std::size_t free = free_memory_bytes();
  return std::max(free / 2, std::min(free, least));
}

std::size_t free_memory_bytes() {
  std::uint64_t allowed = SIZE_MAX;
  if (const std::size_t bytes_max = process_bytes_max.load()) {
    allowed = bytes_max - std::min(bytes_max, own_resident_bytes());
    if (!limit_heeds_machine.load()) return allowed;
  }
  static const ControlGroups groups;
  const SmallFile machine("/proc/meminfo");
  const std::uint64_t available_kib = machine.number("MemAvailable"), swap_kib = machine.number("SwapFree");
  std::uint64_t left = groups.free_memory_bytes();
  if (available_kib != unknown_amount)
    left = std::min(left, 1024 * (available_kib + (swap_kib == unknown_amount ? 0 : swap_kib)));
  return std::min(allowed, left - left / 16);  // for what is taken unasked, here and elsewhere
}

}  // namespace m31::runtime
