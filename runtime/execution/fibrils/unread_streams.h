// A stream in a variable starts again in each cell. The session keeps a copy that nothing reads, and each cell gets a
// copy of that. A stream that cannot be opened again, such as that of a pipe, is shared by all cells instead.
#pragma once

#include <string_view>

#include "kernel/vm/fibril.h"

namespace m31::runtime {

class Sandbox;
struct SessionState;

// Call it when a cell has assigned a stream to this variable. `sandbox` may be null.
void keep_unread_stream(vm::Fibril& root, std::string_view variable, SessionState& session, Sandbox* sandbox);
// Call these two before a cell starts, and when it has ended.
void open_streams_again(vm::Fibril& root, SessionState& session, Sandbox* sandbox);
void put_back_unread_streams(vm::Fibril& root);

}  // namespace m31::runtime
