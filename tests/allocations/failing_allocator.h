// Makes one allocation of this program fail, whether it comes from `new` or from a fibril's heap. The linker sends
// calls of take_memory here (tests/CMakeLists.txt). A sanitizer still sees every block.
#pragma once

#include <cstddef>

namespace m31::test {

void fail_allocation_after(std::size_t count);
bool has_failed_allocation();  // Afterwards none fails.

}  // namespace m31::test
