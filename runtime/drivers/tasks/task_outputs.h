// Moves the outputs of a task into place, without destroying a file that something else has put into their folders.
//
// These functions block.
#pragma once

#include <set>

#include "runtime/drivers/tasks/task_folder.h"

namespace m31::runtime {

struct Replacement {
  std::set<std::filesystem::path> own;  // The task may remove these entries of its old folders. They are relative.
  const Sandbox* sandbox = nullptr;     // It has to grant the outputs.
  std::vector<std::string> set_aside;   // These are the new places of other files that were in the way.
};

// Moves the output to its name beside the folder, and returns that path. Nobody ever sees a part of it there, unless it
// is a folder in which other files have to stay.
std::expected<std::string, Failure> publish_output(const PrivateFolder& folder, const std::string& name,
                                                   Replacement& replacement);

}  // namespace m31::runtime
