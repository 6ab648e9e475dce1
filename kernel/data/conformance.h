// Checks a Datum that another process has sent against its type, before anything relies on its shape.
#pragma once

#include "kernel/data/datum.h"

namespace m31::data {

// Returns whether `value` is a value of `type` that holds no function and no handle. Its depth must be bounded.
bool conforms(const types::Type* type, const Datum& value);

}  // namespace m31::data
