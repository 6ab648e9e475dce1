// The common case of some instructions, which machine code tries before a step (step.h). A fast path neither collects
// nor raises nor takes fuel, so it needs none of a step's bookkeeping.
#pragma once

#include "kernel/vm/native.h"
#include "kernel/vm/step.h"

namespace m31::vm {

// A FastPath returns the distance to the next instruction. For a case that it does not handle, it changes nothing and
// returns 0. For a native function, it is passed the result's register and the first three arguments. For any other
// instruction, it is passed register a and the values of b and c.
FastPath fast_path_for(const code::FnCode& code, std::uint32_t pc);  // null: there is none

}  // namespace m31::vm
