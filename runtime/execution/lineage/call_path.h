// Where a program is, in terms of its own code.
#pragma once

#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "kernel/vm/fibril.h"

namespace m31::runtime::lineage {

struct Frame {
  const core::FnInstance* function = nullptr;
  std::uint32_t offset = 0;     // The call that it is making begins here in its source.
  bool is_called_back = false;  // The library has called it, and may do so many times within one call.
  bool is_fed_back = false;     // Its first argument is the result of its previous call.
  bool writes_many = false;     // Its call may store many files, as `each(fs.write)` and `fs.import` do.
  auto operator<=>(const Frame&) const = default;
};

using CallPath = std::vector<Frame>;  // The outermost frame comes first.

// Returns whether the function may call itself through tail calls, which leave no frames behind.
bool may_reuse_its_frame(const core::FnInstance& function);

// Leaves out the frames of the library. Returns nothing if the fibril is only keeping the records of tasks.
std::optional<CallPath> call_path_of(std::span<const vm::FrameInfo> innermost_first);
// If the library reads in a stage of a stream, as in `map(fs.read)`, this adds one frame for that stage.
std::optional<CallPath> path_of_read(std::span<const vm::FrameInfo> innermost_first);
// `operation` is the name of the host call that stores the file.
std::optional<CallPath> path_of_write(std::span<const vm::FrameInfo> innermost_first, std::string_view operation);

}  // namespace m31::runtime::lineage
