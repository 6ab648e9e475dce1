// ProgramOptions: how an external program is to be run, apart from its command and its jail.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "runtime/base/io/job_owner.h"

namespace m31::runtime {

struct ProgramOptions {
  JobOwner owner;
  bool may_clean_up = false;     // Otherwise it is killed at once when it is stopped, as it is in a sandbox.
  bool is_stream = false;        // It sees a closed pipe when its output is no longer read.
  bool has_live_errors = false;  // Its standard error is shown as it is written, and not at its end.
  bool prefers_bash = false;     // It was typed after `!`.
  bool is_job = false;           // It also gets the terminal at once, and Ctrl-Z only stops this program.
  bool needs_shell = true;       // Otherwise the command is the quoted path of a program, and its quoted arguments.

  std::map<std::string, std::optional<std::string>, std::less<>> variables;  // A variable without a value is removed.
  std::string folder;                                                        // It is empty for the working folder.
  std::map<std::string, std::string> secret_labels;  // These variables are secrets, and must not leave this machine.
  std::optional<std::vector<std::int64_t>> ok_statuses;
  std::chrono::nanoseconds time_limit{0};  // 0 means that there is none.
  std::optional<bool> is_strict;           // This is the argument `strict`. Tasks and `sh.map` pass it separately.

  // A task may write in this folder, and has the memory that it has declared (0: any) in place of the jail's limits.
  std::string task_folder;
  std::uint64_t task_memory_bytes = 0;

  bool is_ok(int status) const { return ok_statuses ? std::ranges::count(*ok_statuses, status) > 0 : status == 0; }
};

}  // namespace m31::runtime
