// SaveAttempt: lets a save that a durable session repeats recognise what it has published before the restart.
#pragma once

#include <cstdint>

namespace m31::runtime {

struct SaveAttempt {
  std::uint32_t writer = 0;  // It is random, and all attempts of one save have the same.
  bool is_repeated = false;
};

}  // namespace m31::runtime
