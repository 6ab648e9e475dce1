// Messages that wait, as those see them who account for them.
#pragma once

#include <cstddef>

#include "kernel/vm/fibril.h"

namespace m31::vm {

// These are `detach` and `copy_to` for a value that goes to another fibril: its closures bring their variables (brought_variables.h).
// REQUIRES: the value is a reference, and not null.
Message* detach_to_send(Heap& from, Slot value);
Slot send_to(Heap& to, Heap& from, Slot value);

// Does copying it out of its heap, or the message into one, take long enough for others to notice? The first looks at a few hundred objects at most.
bool is_large(Heap& heap, Slot value);
bool is_large(const Message* message);
struct ValueSize {
  std::size_t copied_bytes = 0;
  std::size_t shared_bytes = 0;   // These lie in buffers, which a copy in the same process only refers to.
};
// Adds what is reachable from the value, and counts an object again for each reference. Returns false once more than `copied_max` would be copied.
bool add_size(Slot value, std::size_t copied_max, ValueSize& size);
std::size_t held_bytes(const Message* message);   // its own, and of the long strings that it holds with others

}  // namespace m31::vm
