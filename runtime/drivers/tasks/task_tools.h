// Finds the programs that the command of a task names, which count as its inputs. The function blocks.
#pragma once

#include "runtime/drivers/tasks/task_folder.h"

namespace m31::runtime {

// A program with a relative path is left out, because it has to be in `reads`. So is one that this machine lacks.
// An empty `search_path` stands for $PATH.
std::vector<TaskInput> tools_of(std::string_view command, std::string_view search_path);

}  // namespace m31::runtime
