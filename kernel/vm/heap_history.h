// What a thread remembers of its last collections: the spare space, and the heap that keeps filling up. Both decide how
// much room a heap gets, and a program can see that.
#pragma once

#include <cstddef>

namespace m31::vm {

class Heap;

// A fibril that fills its heap again and again, with no other collected on its thread between, gets more room: a 32nd
// of what it has gone through.
std::size_t room_earned(const Heap& heap, std::size_t used);
// Another heap may get the same address, and must not inherit that room.
void forget_earned_room(const Heap& heap);

// A history for heaps whose behaviour must not show in any other heap.
class HeapHistory {
 public:
  HeapHistory() = default;
  HeapHistory(const HeapHistory&) = delete;
  HeapHistory& operator=(const HeapHistory&) = delete;
  ~HeapHistory();

  // The first call makes this the history of the thread, and the second one restores what the thread had.
  void swap_with_thread();

 private:
  const Heap* last_ = nullptr;
  std::size_t gone_through_ = 0;
  char* spare_space_ = nullptr;
};

}  // namespace m31::vm
