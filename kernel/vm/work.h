// Work: what operations have done that take as long as their operands are large (a comparison of two texts, a copy of a list, a
// collection), in bytes looked at or written. They note it here; the interpreter takes it off the fuel as soon as one returns, so that
// a slice ends after a few milliseconds whatever it is that its program repeats.
//
// One number for each thread: such operations know of no fibril.
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>

#include "kernel/base/cancel.h"

namespace m31::vm {

extern thread_local constinit std::uint64_t noted_work_bytes;

#ifndef __SANITIZE_THREAD__
inline constexpr std::size_t long_work_bytes = std::size_t{4} << 20;
#else
inline constexpr std::size_t long_work_bytes = std::size_t{16} << 10;   // as often as can be
#endif

// Whoever drives threads may see to it that others need not wait for one that will be busy for milliseconds.
void call_before_long_work(void (*call)());      // from any thread; null: nobody
void tell_of_long_work();

// Before a step that looks at so many bytes at most, and notes what it did itself.
inline void expect_work(std::size_t bytes) {
  if (bytes >= long_work_bytes) [[unlikely]] tell_of_long_work();
}

// Before a step, where its size is known then.
inline void note_work(std::size_t bytes) {
  noted_work_bytes += bytes;
  expect_work(bytes);
}

// Of a step in small parts, at a point where it may be cancelled.
inline void note_cancellable_work(std::size_t bytes) {
  const std::uint64_t before = noted_work_bytes;
  note_work(bytes);
  if ((before ^ noted_work_bytes) >= cancellable_bytes) [[unlikely]] cancellation_point();
}

// In fuel, about 1 per 16 bytes.
inline std::int64_t take_noted_work() { return static_cast<std::int64_t>(std::exchange(noted_work_bytes, 0) / 16); }

}  // namespace m31::vm
