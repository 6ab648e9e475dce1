// What `box?` and `reflect(box)` report about a sandbox. Thread: any.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {

// Returns its grants and each limit by name. Only trusted code should see the use, which could serve as a clock.
std::vector<std::pair<std::string, std::string>> facts_of(const Sandbox& sandbox, bool with_use);

}  // namespace m31::runtime
