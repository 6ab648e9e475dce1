// Fresh memory that is about to be filled is faulted in by another thread, where the process has one for it. Clearing
// pages is a third of the time of a program that loads a large table, and far more on some virtual machines.
//
// Thread: any.
#pragma once

#include <cstddef>

namespace m31 {

// A hint, which changes no byte: the memory may be written to, or freed, meanwhile.
void prefault(void* memory, std::size_t bytes);

// For that thread: `wake` is called after each hint, and prefault_some does a part of what was hinted at, if any.
void call_for_prefaults_with(void (*wake)());
bool prefault_some();

}  // namespace m31
