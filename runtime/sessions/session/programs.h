// The external programs on $PATH. Any thread; the functions read folders.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace m31::runtime {

bool is_program(const std::string& name);
std::vector<std::string> programs_starting_with(std::string_view prefix);  // sorted, each name once

}  // namespace m31::runtime
