// The effects that keep a function from being fused or split.
//
// `r.day.year()` has the effect `any`, because `r.day` might be a record with a function in its field `year`. No cell
// of a reader is such a record, so that effect does not count here. A mapper that meets one gives up.
#pragma once

#include "kernel/types/core.h"

namespace m31::code {

// Returns whether this body has the effect `any` for another reason. It does not look into the functions that it calls.
bool calls_stored_function(const core::Expr& body);

bool has_effects(const core::FnInstance& function);

}  // namespace m31::code
