// Memory for large things: from malloc, and on huge pages once it is some megabytes, because the kernel gives such memory out some
// ten times as quickly: what a fibril asks for in one step holds up whoever shares its processor.
//
// When there is no more, std::bad_alloc is thrown, which is an error of the fibril that asked (kernel/vm/fibril.h: run). What is small is then served
// from a reserve, as by `new`: so what a processor does between two fibrils, and the telling of the error, are not what fails. Linux promises
// more memory than there is and ends whoever uses it; so a look is taken at what is left before much is taken.
//
// Thread: any.
#pragma once

#include <cstddef>

namespace m31 {

// For std::free to give back; undefined content. Never null.
void* take_memory(std::size_t bytes);
// Likewise, always on huge pages of 2 MB, where the kernel has some: rounded up to whole ones.
void* take_huge_pages(std::size_t bytes);
// All zeros. Large memory comes so from the kernel, and is touched by nobody before it is used.
void* take_zeroed_memory(std::size_t bytes);
// This is like realloc. If it throws, the old memory is unchanged.
void* resize_memory(void* memory, std::size_t old_bytes, std::size_t bytes);
// Gives the whole huge pages in this range back to the system; they read as zeros from then on.
void discard_pages(void* memory, std::size_t bytes);
void prefer_huge_pages(void* memory, std::size_t bytes);   // for what malloc or realloc gave, if it is large

// Whether so much may be taken now; asked when it is large, and once for many that are small. Null: nobody is.
void ask_before_memory(bool (*may_take)(std::size_t bytes));
// Sets the reserve aside, if it is not there: at the beginning, and after it was used.
void keep_memory_reserve();
[[noreturn]] void fail_to_allocate();   // throws std::bad_alloc, and counts it
// How often there was no more so far, in this process; with those of `new` once the reserve was set aside.
std::size_t allocation_failures();

}  // namespace m31
