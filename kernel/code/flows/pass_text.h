// The lines of `explain` that say which steps of a pipeline share a pass over the data, and what each pass keeps.
#pragma once

#include <string>

#include "kernel/types/core.h"

namespace m31::code {

// `explain` is as plan_text.h describes it. Each line of the result comes after a line break.
std::string pass_text(const core::Expr& explain, bool has_scratch_file, bool is_packed = false);

}  // namespace m31::code
