// The verifier checks a state that has come back from an agent, so that running it cannot corrupt this process. It
// checks types, and not that the program can reach the state: an agent may still return a wrong number, and may choose
// the arguments of any operation in the fibril's code.
//
//   registers   Each live reference has the type that the code generator noted (kernel/code/register_types.h).
//   objects     The kind and layout of each follow from its type, and none contains itself (value_verifier.h).
//   code        Each frame fits its caller, and frames and closures only have code that the fibril could reach.
//   handles     Each has a type that it had in the state that left (reach.h).
//
// What the code has tested before a safepoint is tested again after it (kernel/code/guards.h).
#pragma once

#include <string_view>

#include "kernel/vm/reach.h"

namespace m31::vm {

// Both return what is wrong, or "". They can be cancelled. REQUIRES: `restored` is as `restore` has made it.
// `result` is the type that the fibril's function returns, if that is not the one of the first fibril in `earlier`.
std::string_view verify(Fibril& restored, Reach& earlier, const types::Type* result = nullptr);
std::string_view verify_value(Fibril& restored, const types::Type* type, Slot value);

// Makes the guards of a fibril end it when they fail, as `verify` does. This is for a copy of a verified state.
void keep_guards(Fibril& copy);

// Returns whether any verified state of this fibril is safe to run. That does not hold if it can reach a native
// function that relies on more than the types of its arguments, or an operation other than those on channels, the clock
// and random numbers.
bool is_harmless(Reach& fibril);
bool is_harmless(const code::FnCode::CallSite& site);

}  // namespace m31::vm
