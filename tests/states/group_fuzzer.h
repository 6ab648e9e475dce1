// GroupFuzzer: runs a program as one group, in the shortest possible turns, with the real code of both sides. Every
// real result has to be accepted. Forged results that are accepted are applied and run, and must not crash.
#pragma once

#include <random>

#include "kernel/code/code.h"

namespace m31::test {

struct GroupCounts {
  std::size_t verified, refused, ran;
};

// Returns false if a real result was refused.
bool fuzz_group(code::Code& code, const code::FnCode& cell, std::uint64_t forgeries, std::mt19937_64& random,
                GroupCounts& counts);

}  // namespace m31::test
