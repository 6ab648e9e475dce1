// Code points of a String by their number, in constant time. A long text beyond ASCII keeps its length once that was
// counted, and, once it was indexed far from both ends, a table of the offsets of every 32nd code point. Short ones are
// scanned.
#pragma once

#include <cstddef>
#include <optional>

#include "kernel/vm/heap.h"

namespace m31::words {

std::size_t code_points(vm::Slot string);

// The byte at which code point `index` begins; the one past the last has an offset, too. May collect.
std::optional<std::size_t> byte_of(vm::Heap& heap, vm::Slot string, std::size_t index);

// The bytes [begin, end), which are `count` code points. May collect.
vm::Slot slice_code_points(vm::Heap& heap, vm::Slot string, std::size_t begin, std::size_t end, std::size_t count);

}  // namespace m31::words
