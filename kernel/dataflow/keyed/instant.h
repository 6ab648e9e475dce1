// The times of an as-of join, as numbers that can be compared quickly.
#pragma once

#include <compare>
#include <cstdint>

#include "kernel/vm/held.h"

namespace m31::dataflow {

// Only instants of one kind can be compared. The library passes these as Ints.
enum class InstantKind : std::int8_t { unfit = -1, missing, number, moment, duration };
struct Instant {
  InstantKind kind = InstantKind::missing;
  vm::Held number{};  // It is an Int or a Float. Moments and durations are in nanoseconds.

  // A string counts as the date or time that it spells. A date is its midnight in UTC.
  static Instant of(vm::Slot boxed);
};

// Two of these compare as their numbers do, whether those are Ints or Floats.
struct ExactNumber {
  std::int64_t whole;
  double rest;

  static ExactNumber of(vm::Held number);
  auto operator<=>(const ExactNumber&) const = default;
};

}  // namespace m31::dataflow
