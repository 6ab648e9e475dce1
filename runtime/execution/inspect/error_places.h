// The calls in which an error was raised, with their variables, for another node that has the same code.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "kernel/vm/fibril.h"

namespace m31::runtime {

class CodeSource;

// The frames are those of vm::take_trace. The result is empty unless one of them is in the program's own code.
std::string encode_places(const std::vector<vm::FrameInfo>& frames);
// It leaves out the places that do not exist in this code.
std::vector<vm::FrameInfo> decode_places(std::string_view bytes, CodeSource& code);

}  // namespace m31::runtime
