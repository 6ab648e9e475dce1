// Where a program is, in terms of its own code.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "kernel/vm/fibril.h"

namespace m31::runtime::lineage {

struct Frame {
  const core::FnInstance* function = nullptr;
  std::uint32_t offset = 0;     // The call that it is making begins here in its source.
  bool is_called_back = false;  // The library has called it, and may do so many times within one call.
  auto operator<=>(const Frame&) const = default;
};

using CallPath = std::vector<Frame>;  // The outermost frame comes first.

// Leaves out the frames of the library. Returns nothing if the fibril is only keeping the records of tasks.
std::optional<CallPath> call_path_of(std::span<const vm::FrameInfo> innermost_first);

}  // namespace m31::runtime::lineage
