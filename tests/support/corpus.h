// A set of programs from which a test draws at random. Drawing by position would change nearly every input of the test
// whenever a program is added to the repository. This uses rendezvous hashing: a new program wins its fair share of the
// draws, and the others stay the same.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

namespace m31::tests {

class Corpus {
 public:
  void add(std::string text) { entries_.push_back({std::hash<std::string>()(text), std::move(text)}); }
  std::size_t size() const { return entries_.size(); }
  bool empty() const { return entries_.empty(); }

  // Returns the program that a random number selects. The corpus must not be empty.
  const std::string& pick(std::uint64_t draw) const {
    return std::ranges::max_element(entries_, {}, [&](const Entry& entry) { return mix(entry.hash ^ draw); })->text;
  }

 private:
  struct Entry {
    std::uint64_t hash;
    std::string text;
  };

  static std::uint64_t mix(std::uint64_t bits) {
    constexpr std::uint64_t golden_ratio = 0x9e3779b97f4a7c15;
    for (int round = 0; round < 3; ++round) bits = (bits ^ (bits >> 32)) * golden_ratio;
    return bits;
  }

  std::vector<Entry> entries_;
};

}  // namespace m31::tests
