// Generates the function of a flow once more, for a mapper that reads blocks with a known layout (README.md).
#pragma once

#include <optional>

#include "kernel/base/arena.h"
#include "kernel/code/typed/cell_words.h"
#include "kernel/types/core.h"

namespace m31::code {

// The result has the same parameters, and hands over the same part. Returns nothing if the function cannot be typed.
std::optional<core::FnInstance> typed_function(const core::FnInstance& flow, const RowLayout& layout, Arena& arena);

}  // namespace m31::code
