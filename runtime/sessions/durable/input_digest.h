// InputDigest: sums up the versions of the files that a fibril has read since its last row. A save may have replaced
// its own input, so one that was already being published is only repeated if the digest is the same again.
#pragma once

#include <cstdint>
#include <string_view>
#include <tuple>

namespace m31::runtime {

struct Flow;

struct InputDigest {
  std::uint64_t hash = 0;
  bool is_complete = true;  // If not, the fibril has also read something whose version is not known.
  auto fields() { return std::tie(hash, is_complete); }

  void add(std::string_view bytes);
  void add(const Flow& flow);
  bool matches(const InputDigest& other) const { return is_complete && other.is_complete && hash == other.hash; }
};

}  // namespace m31::runtime
