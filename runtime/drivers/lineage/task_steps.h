// TaskSteps: turns the records of `sh.task` into steps. A task writes local files, so its step enters a lineage when
// such a file is imported, or read for a stored one. Its functions block.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "runtime/drivers/lineage/record.h"
#include "store/files/file_store.h"

namespace m31::runtime::lineage {

class TaskSteps {
 public:
  explicit TaskSteps(store::FileStore& files) : files_(files) {}

  // Returns the task that has made this local file as it is now, or a folder around it.
  std::optional<StepId> maker_of(const std::string& path);
  // Returns null unless it is one of those tasks, or one that has made an input of theirs.
  const Step* find(StepId id);

 private:
  struct File {
    std::string name, place, stamp, hash;
  };
  struct Task {
    Step step;
    std::vector<File> reads, writes;
    bool has_inputs = false;
  };
  Task* task_for(const std::string& place);
  std::optional<std::string> contents_of(const std::string& key);
  static std::optional<Task> read_task(std::string_view saved);
  // Without a hash, the present contents count.
  std::optional<StepId> maker_of(const std::string& path, const std::optional<std::string>& hash);

  store::FileStore& files_;
  std::optional<bool> has_tasks_;
  std::map<std::string, Task*> by_place_;  // A place that no task has written has null.
  std::map<std::string, bool> is_intact_;
  std::map<StepId, Task> tasks_;
};

// Returns whether the file or folder still has what a task has found in it. `contents` is that of its Input.
bool is_as_task_found_it(const std::string& place, std::string_view contents);

// Replaces every word of a command that could be a credential with an ellipsis. It keeps the names of the programs,
// options of one letter, operators, and the given names.
std::string masked_command(std::string_view command, const std::vector<std::string>& names);
std::string first_program(std::string_view command);  // Returns "" if the command does not simply name it.

}  // namespace m31::runtime::lineage
