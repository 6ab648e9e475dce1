// Tells the processor that this thread is spinning, so that it saves power and lets a sibling thread run.
#pragma once

namespace m31::runtime {

inline void pause_briefly() {
#if defined(__x86_64__)
  __builtin_ia32_pause();
#elif defined(__aarch64__)
  // `yield` takes no time on most cores, which would end a loop with a fixed number of rounds too early.
  asm volatile("isb" ::: "memory");
#endif
}

}  // namespace m31::runtime
