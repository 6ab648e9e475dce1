// Finds out whether a function uses the programs or files of the shell's machine. `spawn f(x, on: node)` moves only the
// computation, so its author has probably meant those of the node.
#pragma once

#include <string_view>

namespace m31::types {

struct Instance;

// Returns "sh" or "host" if the function, or one that it calls, uses that without `on:`. Otherwise it is empty.
std::string_view local_effect_of(const Instance& function);

}  // namespace m31::types
