// What every stream that the mantle opens is given (host_operations.cc).
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "kernel/vm/native.h"

namespace m31::runtime {

// How a stream's reader wakes the fibril that waits for a chunk: called on the processor, in poll, when it is about to wait; what it gives
// may be called once, from any thread. Where a fibril waits for several things, whatever comes first wakes it.
std::function<void()> make_wake(vm::Fibril& vm);
// Reading on is a use of what a stream was opened by: empty, or why the sandbox of who reads does not grant that, or not any more.
std::string refusal_to_read(vm::Fibril& vm, std::string_view capability);

}  // namespace m31::runtime
