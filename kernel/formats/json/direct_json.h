// Small values of the usual kinds as JSON, straight from their heap. data::to_json writes the same of a Datum, and all
// else.
#pragma once

#include "kernel/vm/held.h"

namespace m31::formats {

bool write_json_directly(vm::Held value, std::string& to, unsigned levels_left = 16);  // false: `to` is of no use

}  // namespace m31::formats
