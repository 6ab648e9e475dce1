// The stream of a `for` loop lies in a register that only the loop's own `stream.next` reads. So a fibril can run the
// body in another process with a stand-in in that register, and come back when it wants the next item.
#pragma once

#include <vector>

#include "kernel/vm/fibril.h"

namespace m31::vm {

// Returns whether the fibril has just opened a stream, or is taking the next item of a loop.
bool is_reading_stream(const Fibril& fibril);

// While this exists, the fibril has stand-ins for the streams of its loops, and must not run.
class StreamsSetAside {
 public:
  explicit StreamsSetAside(Fibril& fibril, bool is_wanted = true);  // It may collect.
  ~StreamsSetAside() { swap_all(); }
  StreamsSetAside(const StreamsSetAside&) = delete;

  bool empty() const { return registers_.empty(); }
  // Returns whether the fibril has a stream that is not only that of a loop.
  bool leaves_stream();
  // Replaces the stand-ins in a later state of the fibril, which must have been verified.
  void give_back_to(Fibril& later);

 private:
  void swap_all();

  Fibril& fibril_;
  std::vector<Slot*> registers_;
  Root others_;  // This list has what is not in those registers.
};

}  // namespace m31::vm
