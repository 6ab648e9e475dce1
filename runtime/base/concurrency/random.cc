#include "runtime/base/concurrency/random.h"

#include <sys/random.h>

#include "runtime/base/concurrency/event_count.h"

namespace m31::runtime {

namespace {

// xoshiro256** (Blackman, Vigna), one state per thread, seeded by the kernel.
struct Random {
  std::uint64_t s[4];
  Random() {
    if (getrandom(s, sizeof s, 0) != sizeof s)
      for (auto& word : s) word = monotonic_ns() * 0x9e3779b97f4a7c15u + reinterpret_cast<std::uintptr_t>(&word);
  }
  std::uint64_t next() {
    const auto rotate = [](std::uint64_t x, int k) { return (x << k) | (x >> (64 - k)); };
    const std::uint64_t result = rotate(s[1] * 5, 7) * 9, t = s[1] << 17;
    s[2] ^= s[0];
    s[3] ^= s[1];
    s[1] ^= s[2];
    s[0] ^= s[3];
    s[2] ^= t;
    s[3] = rotate(s[3], 45);
    return result;
  }
};

}  // namespace

std::uint64_t random_word() {
  thread_local Random random;
  return random.next();
}

std::uint64_t random_below(std::uint64_t end) {
  // Refuse the uneven rest, so that every number is equally likely.
  const std::uint64_t rest = (0 - end) % end;
  std::uint64_t word = random_word();
  while (word < rest) word = random_word();
  return word % end;
}

double random_fraction() { return static_cast<double>(random_word() >> 11) * 0x1.0p-53; }

}  // namespace m31::runtime
