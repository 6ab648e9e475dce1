// What the host needs to know to give a new fibril the top-level variables that its code reads.
#pragma once

#include <string_view>
#include <utility>
#include <vector>

#include "kernel/vm/fibril.h"

namespace m31::vm {

// Returns the functions that closures in the heap have, if they read variables. REQUIRES: the fibril has not run yet.
std::vector<const core::FnInstance*> functions_of_closures(Fibril& fibril);
std::vector<std::pair<std::string_view, const types::Type*>> global_types(const Fibril& fibril);

}  // namespace m31::vm
