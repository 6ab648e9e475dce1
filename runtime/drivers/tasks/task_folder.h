// The files of one task in its PrivateFolder. The command runs in the folder `work` there, which has a copy of each
// input, or a symbolic link that the jail replaces by a read-only mount.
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
                                          std::span<const std::string> outputs, bool in_jail);
// Checks that the task has made this output, and that it leads nowhere else.
// REQUIRES: the task has ended.
std::expected<FileTree, Failure> finished_output(const PrivateFolder& folder, const std::string& name);
// Gives the files in `work` that have these names rising modification times.
std::expected<void, Failure> set_times_in_order(const PrivateFolder& folder, std::span<const std::string> names);

// Returns where the folder is kept if the task fails that makes this output.
std::filesystem::path place_for_failure(const std::filesystem::path& parent, const std::string& output,
                                        bool is_on_agent);
// Moves `work` there without these inputs, and writes the logs beside it. Returns false if that is not possible.
bool keep_failed_task(const PrivateFolder& folder, const std::filesystem::path& place,
                      std::span<const TaskInput> inputs, std::string_view output, std::string_view errors);

}  // namespace m31::runtime
