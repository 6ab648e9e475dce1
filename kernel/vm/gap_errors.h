// The error about arithmetic on a missing value.
#pragma once

#include <string>
#include <string_view>

#include "kernel/vm/fibril.h"

namespace m31::vm {

// Returns the end of the message, which says where the value is missing and what to write. `column` may be empty.
std::string about_missing_operand(const Fibril& fibril, std::string_view column);

}  // namespace m31::vm
