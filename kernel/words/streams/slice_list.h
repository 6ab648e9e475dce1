// The pieces of a line as a list, made in one go: what `split` and `words` spend their time on.
#pragma once

#include <cstdint>
#include <span>

#include "kernel/vm/heap.h"

namespace m31::words {

// `edges`: where the pieces of the String begin and end, in turn. `copy` has its bytes outside the heap, and 16 more
// that can be read. REQUIRES: the String has 4 KiB at most.
vm::Slot make_slice_list(vm::Heap& heap, vm::Slot string, const char* copy, std::span<const std::uint16_t> edges);

}  // namespace m31::words
