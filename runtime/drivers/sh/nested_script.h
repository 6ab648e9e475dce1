// Finds the shell script that a step of a command runs, as in `sh s.sh`, `./s.sh` or `bash -c '..'`, and decides
// whether that script would behave the same with the reports of checked_command.h.
//
// The scripts of installed packages, such as zcat, count as programs, whose status can be trusted.
#pragma once

#include <cstdint>
#include <functional>

#include "kernel/quoting/shell_syntax.h"

namespace m31::runtime {

using quoting::pipelines_in;
using quoting::ShellPipeline;
using quoting::ShellStage;

struct ScriptSearch {
  std::vector<std::string> folders;  // These are the working folder, and those that the command may change to.
  std::function<std::optional<std::string>(const std::string&)> variable;  // It reads the environment.
};

struct NestedScript {
  enum class Form : std::uint8_t { argument, file, program };
  Form form = Form::argument;
  std::size_t word = 0;             // This word of the step has the script or its path.
  std::string shell;                // It includes the options, as in "bash -e".
  std::optional<std::string> text;  // There is none if it is only known when the command runs.
  bool can_be_rewritten = false;

  // Returns whether it may have a pipe that it does not check itself.
  bool may_hide_failure() const;
};

// Returns nothing if the step runs no script. It reads files, so it can block.
std::optional<NestedScript> script_run_by(const ShellStage& stage, std::string_view command,
                                          const ScriptSearch& search);

// Returns whether the command may print or inspect its own code, or uses a feature of bash that reports would disturb.
bool observes_itself(std::string_view command);

}  // namespace m31::runtime
