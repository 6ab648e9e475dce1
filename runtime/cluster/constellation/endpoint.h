// What both ends of the protocol are given in place of a machine: a name, the time, a seed, a log.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "runtime/cluster/wire/link.h"
#include "runtime/cluster/wire/multiplexer.h"

namespace m31::runtime {

inline constexpr std::uint64_t tick_ns = 50'000'000;  // between two calls of `tick`

struct EndpointOptions {
  std::string name;
  std::function<std::uint64_t()> now_ns;
  std::uint64_t seed = 0;
  Log log;
  LinkLimits limits;
};

// Tells when this process did not run for a while, after Ctrl-Z or a closed lid: what others said meanwhile is unread.
class PauseDetector {
 public:
  bool was_paused(std::uint64_t now_ns) { return now_ns - std::exchange(last_ns_, now_ns) > pause_ns; }

 private:
  static constexpr std::uint64_t pause_ns = 1'000'000'000;
  std::uint64_t last_ns_ = 0;
};

}  // namespace m31::runtime
