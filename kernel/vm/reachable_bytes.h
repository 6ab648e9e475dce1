// Estimates the memory that a value takes.
#pragma once

#include <cstddef>

#include "kernel/vm/value.h"

namespace m31::vm {

// Counts the object and its parts. Ctrl-C can interrupt it.
std::size_t reachable_bytes(Slot root);

}  // namespace m31::vm
