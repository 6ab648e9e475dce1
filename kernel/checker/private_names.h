// A function of the library whose name begins with `_` is private. Programs cannot name it, and no message shows it.
// The library itself and the calls that the checker generates can use it.
#pragma once

#include "kernel/checker/checker.h"

namespace m31::types {

// An environment with this capability can call them, too. It is for the tests of native functions. No program can grant
// it, because it is not a name.
inline constexpr std::string_view private_functions_capability = "private functions";

inline bool is_private(const Module& module, std::string_view name) {
  return module.is_library && name.starts_with('_');
}

inline bool is_private(const FnDef& def) { return is_private(*def.context.module, def.name); }

// Returns whether messages leave the instance out, because it is generated, private, or a lambda of the library.
inline bool is_internal(const Instance& instance) {
  if (instance.def) return is_private(*instance.def);
  return !instance.lambda || instance.context.module->is_library;
}

}  // namespace m31::types
