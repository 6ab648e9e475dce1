// A read of the store with `consistency: "local"` is the host operation of that read with a suffix, as in
// "fs.get@local". Its arguments are the same. The host removes the suffix before a sandbox sees the name, so
// restrictions, hooks and recordings treat both forms alike.
#pragma once

#include <string_view>

namespace m31::core {

inline constexpr std::string_view local_read_suffix = "@local";

constexpr bool is_local_read(std::string_view operation) { return operation.ends_with(local_read_suffix); }

constexpr std::string_view without_consistency(std::string_view operation) {
  if (is_local_read(operation)) operation.remove_suffix(local_read_suffix.size());
  return operation;
}

}  // namespace m31::core
