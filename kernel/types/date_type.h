// The type of dates, for code that has to make one without being given its type.
#pragma once

#include "kernel/types/type.h"

namespace m31::types {

// Returns `time.Date`, or null if no program of this process has named it.
const Type* date_type();

}  // namespace m31::types
