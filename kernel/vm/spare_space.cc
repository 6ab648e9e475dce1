#include "kernel/vm/spare_space.h"

#include <malloc.h>
#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/asan_interface.h>
#endif

#include "kernel/vm/layout.h"

namespace m31::vm {

namespace {
constexpr std::size_t spare_space_bytes_max = std::size_t{48} << 20;
thread_local Space spare_space;
}  // namespace

char* take_spare_space(std::size_t bytes_min, std::size_t& capacity) {
  if (bytes_min < spare_space_bytes_min) return nullptr;
  const std::size_t bytes = ::malloc_usable_size(spare_space.get());
  if (bytes < bytes_min || bytes / 8 > bytes_min) {
    spare_space.reset();
    return nullptr;
  }
#ifdef __SANITIZE_ADDRESS__
  ASAN_UNPOISON_MEMORY_REGION(spare_space.get(), bytes);
#endif
  capacity = bytes / sizeof(Slot) * sizeof(Slot);
  return spare_space.release();
}

void keep_spare_space(char* space) {
  const std::size_t bytes = ::malloc_usable_size(space);
#ifdef __SANITIZE_ADDRESS__
  ASAN_POISON_MEMORY_REGION(space, bytes);
#endif
  spare_space.reset(space);
  if (bytes > spare_space_bytes_max) spare_space.reset();
}

char* exchange_spare_space(char* space) {
  char* const before = spare_space.release();
  spare_space.reset(space);
  return before;
}

}  // namespace m31::vm
