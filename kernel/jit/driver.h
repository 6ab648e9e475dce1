// Where the interpreter hands a fibril to machine code.
#pragma once

#include "kernel/vm/step.h"

namespace m31::jit {

// Goes on where the fibril stands. Gives what its run ends with; nothing: it is to be interpreted from where it stands
// then, until this portion of fuel is used up.
std::optional<vm::RunStatus> run(vm::Fibril& fibril, vm::Fuel& fuel);

}  // namespace m31::jit
