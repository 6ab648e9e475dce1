// Finds the programs, absolute files and variables that the command of a task names, which count as its inputs.
#pragma once

#include <map>

#include "runtime/drivers/tasks/task_folder.h"

namespace m31::runtime {

// A program with a relative path is left out, because it has to be in `reads`. So is one that this machine lacks.
// An empty `search_path` stands for $PATH. The function blocks.
std::vector<TaskInput> tools_of(std::string_view command, std::string_view search_path);
// Returns a hash of the value that each variable has in this process, under a name such as "$HOME".
std::map<std::string, std::string> variables_of(std::string_view command);

}  // namespace m31::runtime
