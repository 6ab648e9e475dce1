// What other heaps of a thread have done must not change the size of a heap, if they are meant to stay hidden.
#include "kernel/vm/heap_history.h"

#include <catch2/catch.hpp>
#include <cstdlib>

#include "kernel/vm/layout.h"
#include "kernel/vm/spare_space.h"

namespace m31::vm {

TEST_CASE("collections with a history of their own leave that of the thread as it was") {
  Heap open, hidden;
  open.bytes_max = hidden.bytes_max = 1 << 20;
  forget_earned_room(open);
  CHECK(room_earned(open, 3200) == 100);
  keep_spare_space(static_cast<char*>(std::malloc(spare_space_bytes_min)));
  HeapHistory apart;
  std::size_t capacity = 0;
  for (std::size_t slice = 1; slice <= 3; ++slice) {
    apart.swap_with_thread();
    CHECK(room_earned(hidden, 32) == slice);
    CHECK(take_spare_space(spare_space_bytes_min, capacity) == nullptr);
    apart.swap_with_thread();
  }
  CHECK(room_earned(open, 3200) == 200);
  char* const spare = take_spare_space(spare_space_bytes_min, capacity);
  CHECK(spare != nullptr);
  std::free(spare);
}

TEST_CASE("a heap does not inherit the room of a freed one at the same address") {
  Heap heap;
  heap.bytes_max = 1 << 20;
  heap.in_block = false;
  CHECK(room_earned(heap, 3200) >= 100);
  free_heap(heap);
  CHECK(room_earned(heap, 3200) == 100);
  free_heap(heap);
}

}  // namespace m31::vm
