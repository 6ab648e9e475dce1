// Slabs: the memory that pools cut into blocks. The largest are huge pages: with a million blocks, most of the cost of making one was the
// kernel's, for pages.
//
// Whoever touches a huge page first waits until it is cleared: a tenth of a millisecond, but five where a virtual machine has to be given the
// memory first. That would be a fibril that only wanted to spawn another, so whoever has a thread to spare for it (runtime/execution/scheduler/prefault_thread.h)
// touches a few of them ahead.
//
// Thread: any.
#pragma once

#include <cstddef>

namespace m31 {

inline constexpr std::size_t slab_bytes_max = std::size_t{2} << 20;

// `bytes`: a power of two from 64 to slab_bytes_max. For std::free to give back; undefined content, aligned to 64 bytes at least. Never null.
std::byte* take_slab(std::size_t bytes);

// `call` returns at once, and sees to it that touch_slab_ahead() is called until there is nothing to do. It is called when the first of the largest
// slabs is likely to be wanted soon, and whenever one that was ready has been taken.
void call_for_slabs_with(void (*call)());
// False: enough are ready. Blocks for some milliseconds.
bool touch_slab_ahead();

}  // namespace m31
