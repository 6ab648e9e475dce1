// The files of one task in its PrivateFolder. The command runs in the folder `work` there, which has a symbolic link
// for each input. A jail replaces those by read-only mounts.
//
// These functions block.
#pragma once

#include <span>

#include "runtime/drivers/sh/private_folder.h"
#include "runtime/drivers/tasks/file_tree.h"

namespace m31::runtime {

struct TaskInput {
  std::string name, place;
};

std::filesystem::path work_folder_of(const PrivateFolder& folder);
std::expected<void, Failure> prepare_task(const PrivateFolder& folder, std::span<const TaskInput> inputs,
                                          std::span<const std::string> outputs);
// Checks that the task has made this output, and that it leads nowhere else. A large one is written to the disk.
// REQUIRES: the task has ended.
std::expected<FileTree, Failure> finished_output(const PrivateFolder& folder, const std::string& name);
// Moves the output to its name beside the folder, and returns that path. Nobody ever sees a part of it there.
std::expected<std::string, Failure> publish_output(const PrivateFolder& folder, const std::string& name);

}  // namespace m31::runtime
