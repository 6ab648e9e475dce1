#include "runtime/base/concurrency/random.h"

#include <sys/random.h>

#include <array>
#include <random>

#include "runtime/base/concurrency/event_count.h"

namespace m31::runtime {

namespace {

std::mt19937_64 seeded_generator() {
  std::array<std::uint32_t, 8> words{};
  if (getrandom(words.data(), sizeof words, 0) != sizeof words)
    for (auto& word : words)
      word = static_cast<std::uint32_t>(monotonic_ns() + reinterpret_cast<std::uintptr_t>(&word));
  std::seed_seq seed(words.begin(), words.end());
  return std::mt19937_64(seed);
}

std::mt19937_64& thread_generator() {
  thread_local std::mt19937_64 generator = seeded_generator();
  return generator;
}

}  // namespace

std::uint64_t random_word() { return thread_generator()(); }

std::uint64_t random_below(std::uint64_t end) {
  return std::uniform_int_distribution<std::uint64_t>(0, end - 1)(thread_generator());
}

double random_fraction() { return static_cast<double>(random_word() >> 11) * 0x1.0p-53; }

}  // namespace m31::runtime
