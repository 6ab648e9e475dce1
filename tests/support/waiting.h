// How the C++ tests wait. shell.py has the same for the tests in Python.
#pragma once

#include <chrono>
#include <thread>

#include "tests/support/seed.h"

namespace m31::tests {

// Returns the factor for all timeouts. M31_PATIENCE raises it on a slow machine.
inline int patience() { return static_cast<int>(number_from_environment("M31_PATIENCE", 1)); }

// Sleeps where time is an input of the test: to choose the moment of a kill, or to give something that must not happen
// the chance to happen. The test must pass however long this takes, and however little the others get done meanwhile.
inline void let_time_pass(std::chrono::microseconds time) { std::this_thread::sleep_for(time); }

// Waits until `condition` holds. Returns false after a time that only a broken program needs.
template <class Condition>
[[nodiscard]] bool eventually(const Condition& condition) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60) * patience();
  while (!condition()) {
    if (std::chrono::steady_clock::now() > deadline) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(2));
  }
  return true;
}

}  // namespace m31::tests
