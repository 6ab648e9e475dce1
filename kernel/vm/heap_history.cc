#include "kernel/vm/heap_history.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "kernel/vm/heap.h"
#include "kernel/vm/spare_space.h"

namespace m31::vm {
namespace {

thread_local constinit const Heap* last_collected_heap = nullptr;
thread_local constinit std::size_t bytes_gone_through = 0;

}  // namespace

std::size_t room_earned(const Heap& heap, std::size_t used) {
  const bool is_same = std::exchange(last_collected_heap, &heap) == &heap;
  bytes_gone_through = used + (is_same ? bytes_gone_through : 0);
  return std::min(bytes_gone_through / 32, heap.bytes_max / 32);
}

void forget_earned_room(const Heap& heap) {
  if (last_collected_heap == &heap) last_collected_heap = nullptr;
}

HeapHistory::~HeapHistory() { std::free(spare_space_); }

void HeapHistory::swap_with_thread() {
  std::swap(last_, last_collected_heap);
  std::swap(gone_through_, bytes_gone_through);
  spare_space_ = exchange_spare_space(spare_space_);
}

}  // namespace m31::vm
