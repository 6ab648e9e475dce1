// Errors that are found inside a generic function of the library. Their cause is the program's call of that function,
// so they are reported at that call, once, and in terms of the public function.
#pragma once

#include <vector>

#include "kernel/checker/checker.h"

namespace m31::types {

bool is_in_library(const Instance* instance);
// Returns the instance through which the program entered the library. REQUIRES: `instance` is in the library.
const Instance& library_entry_of(const Instance& instance);

// Returns the diagnostics of the library's instances among `reached`, which is in breadth-first order.
std::vector<syntax::Diagnostic> library_diagnostics(const std::vector<Instance*>& reached, const Variables& vars);

}  // namespace m31::types
