// Turns a cell from the parse helper into a value.
#pragma once

#include "kernel/data/packed_table.h"
#include "kernel/vm/native.h"

namespace m31::formats {

// Returns an Any. The second and third arguments of the call are Type[time.Date] and Type[time.Time]. May collect.
vm::Slot unpacked_cell(vm::NativeCall& call, const data::PackedCell& cell);

}  // namespace m31::formats
