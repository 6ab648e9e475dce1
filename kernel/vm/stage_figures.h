// StageFigures: what one stage of an exchange has moved, for `explain`, `top` and the log. Thread: any.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>

namespace m31::vm {

struct StageFigures {
  std::string_view activity;  // It is a literal, such as "grouping".
  std::atomic<std::uint64_t> agents{0}, bytes{0};
  std::atomic<std::uint64_t> direct_bytes{0}, relayed_bytes{0};  // These went between two depots.
  std::atomic<std::uint64_t> parcels{0}, repeated_parcels{0};
  // These are about a persisted table. The name of the shell's own machine is empty.
  std::atomic<std::uint64_t> kept_rows{0};
  mutable std::mutex mutex;  // It guards the next one.
  std::map<std::string, std::uint64_t> kept_bytes;

  std::string text() const;
};

}  // namespace m31::vm
