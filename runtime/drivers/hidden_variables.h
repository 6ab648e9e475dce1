// The environment variables that `sys.secretEnv` has read. They stay in the process's environment, because `unsetenv`
// is not safe beside other threads, and because a cell that reads one may be run again. Any thread may call these.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace m31::runtime {

void hide_variable(std::string name);
bool is_hidden_variable(std::string_view name);
// Returns the environment for a program, which lacks the hidden variables and ends with a null pointer.
std::vector<char*> visible_environment();

}  // namespace m31::runtime
