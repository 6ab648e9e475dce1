#include "runtime/execution/lineage/call_path.h"

#include <ranges>

#include "kernel/checker/library.h"

namespace m31::runtime::lineage {

std::optional<CallPath> call_path_of(std::span<const vm::FrameInfo> innermost_first) {
  CallPath path;
  bool is_in_library = false;
  for (const vm::FrameInfo& frame : std::views::reverse(innermost_first)) {
    const core::FnInstance& function = *frame.function;
    const std::string_view module = function.source ? types::Library::module_of(*function.source) : "?";
    if (module.starts_with("sh_task")) return std::nullopt;
    if (module.empty()) path.push_back({&function, frame.offset, is_in_library || function.name.contains("<lambda")});
    is_in_library = !module.empty();
  }
  return path;
}

}  // namespace m31::runtime::lineage
