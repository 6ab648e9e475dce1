// The types time.Date and time.Time, for a reader that finds dates. Checking the module `time` in advance would add a
// tenth to the time of a one-liner that reads a small table.
#pragma once

#include "kernel/types/type.h"

namespace m31::data {

const types::Type* moment_type(bool is_time);

}  // namespace m31::data
