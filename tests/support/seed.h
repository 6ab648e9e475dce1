// The seed of every random choice in the C++ tests. seeds.py is the same for the tests in Python.
#pragma once

#include <charconv>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <string_view>

namespace m31::tests {

// Returns the number in an environment variable. A value that is not a number ends the test, because it would otherwise
// appear to replay something.
inline std::uint64_t number_from_environment(const char* name, std::uint64_t if_unset) {
  const char* value = std::getenv(name);
  if (!value || !*value) return if_unset;
  const std::string_view text = value;
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  if (error == std::errc() && end == text.end()) return number;
  std::fprintf(stderr, "%s must be a number from 0 to 2^64 - 1, but it is \"%s\"\n", name, value);
  std::exit(2);
}

// Returns M31_SEED if it is set, and otherwise a constant, so that a test does the same on every run.
inline std::uint64_t seed() { return number_from_environment("M31_SEED", 31); }

// Returns how many inputs a test should generate. M31_TEST_ROUNDS sets the number for a long run.
inline std::uint64_t rounds(std::uint64_t usual) { return number_from_environment("M31_TEST_ROUNDS", usual); }

}  // namespace m31::tests
