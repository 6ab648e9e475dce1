// What `parallel` needs to know about the function that it calls.
//
// Thread: the one that runs the fibril.
#pragma once

#include <string>

#include "kernel/vm/fibril.h"

namespace m31::runtime {

// Returns whether the closure runs tasks, or is known to do nothing that an agent would have to ask the shell for.
bool can_use_agents(vm::Slot closure);

// Returns a hash of what the closure's results depend on: its code and that of the functions that it calls, the
// variables that they read, and the working folder if they use files or programs. Comments, layout and the rest of the
// program do not count.
std::string fingerprint_of_call(vm::Fibril& fibril, vm::Slot closure);

}  // namespace m31::runtime
