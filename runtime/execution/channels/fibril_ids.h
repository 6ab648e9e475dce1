// The ids of fibrils.
#pragma once

#include <cstdint>

namespace m31::runtime {

// A fibril's number from its parent's and its place among its siblings; well mixed, never 0.
inline std::uint64_t child_id(std::uint64_t parent, std::uint32_t number) {
  // splitmix64's finaliser over both: a re-run of the parent names the same children.
  std::uint64_t x = parent + 0x9e3779b97f4a7c15U * (std::uint64_t{number} + 1);
  x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9U;
  x = (x ^ (x >> 27)) * 0x94d049bb133111ebU;
  x ^= x >> 31;
  return x ? x : 1;
}

}  // namespace m31::runtime
