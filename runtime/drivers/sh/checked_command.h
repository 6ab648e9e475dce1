// CheckedCommand: finds the failures that the status of /bin/sh does not show, which are those of all but the last
// program of a command. It rewrites the command so that each step reports its status on a pipe.
//
// `set -e -o pipefail` would not do. Debian's /bin/sh lacks it, and it fails for `grep` without a match, and for a
// program whose reader has had enough.
//
// A script that a step runs (nested_script.h) has a CheckedCommand of its own, which reports on the same pipe. Its
// shell gets the rewritten text with `-c`.
//
// With `usual` or `always`, the constructor reads those scripts, so it can block. One thread uses it at a time.
#pragma once

#include <cstdint>
#include <memory>

#include "runtime/drivers/sh/nested_script.h"
#include "runtime/sidecars/jail/jail_report.h"

namespace m31::runtime {

// The first three are the values of the argument `strict` of a task: False, None and True. For the other functions of
// `sh`, None only checks the pipes in the foreground of the command itself, so that a simple command runs as it is.
enum class Strictness : std::uint8_t { never, usual, always, pipes, last = pipes };

// Returns the words that may name what a simple command runs: its first one, and those after a program such as `env`.
std::vector<std::string> programs_of(const ShellStage& stage);

class CheckedCommand {
 public:
  // `if_noisy` only counts if the command has written to standard error. A `line` is the last step of its pipeline.
  enum class Blame : std::uint8_t { none, if_noisy, line, pipe };
  struct Fault {
    std::string step;
    int status = 0;
    Blame blame = Blame::none;
  };

  CheckedCommand(std::string command, Strictness strictness, const ScriptSearch& search);
  CheckedCommand(const CheckedCommand&) = delete;
  bool is_understood() const { return is_understood_; }
  const std::string& script() const { return script_; }  // It is empty if the command can run as it is.
  int report_fd() const { return report_fd_; }

  void take_reports(std::string_view bytes);
  // Returns the first fault in a pipe, or else the first other one. `status` is that of the whole command.
  // `has_errors` specifies whether the command has written to standard error.
  std::optional<Fault> fault(int status, bool has_errors) const;
  // Returns a step whose script may have lost data in a pipe that could not be checked, or else an empty string.
  std::string_view unchecked_step(bool has_errors) const;

 private:
  struct Step {
    std::size_t pipeline = 0, stage = 0;
    std::uint64_t ends = 0;  // A step in a loop ends many times.
  };

  struct Nested {
    const ShellPipeline* pipeline = nullptr;
    const ShellStage* stage = nullptr;
    std::unique_ptr<CheckedCommand> checked;
    std::size_t word = 0;
    std::string new_word;  // It is empty if the script runs as it is.
    bool is_unchecked = false;
  };

  CheckedCommand(const NestedScript& script, CheckedCommand& parent, const ShellStage& caller,
                 const ScriptSearch& search);
  void prepare(ScriptSearch search);
  void add_nested(const ShellPipeline& pipeline, const ShellStage& stage, const ScriptSearch& search);
  std::string call_of(const NestedScript& script, const Nested& nested) const;
  void take_report(std::size_t number, int status);
  bool needs_reports(const ShellPipeline& pipeline) const;
  void write_script();
  const ShellStage& stage_of(const Step& step) const;
  bool has_lost_reader(const ShellStage& stage) const;
  void note_end(const Step& step, int status);
  Blame blame_for(const Step& step, int status) const;
  bool is_excused(const ShellPipeline& pipeline) const;
  bool is_answer(const ShellStage& stage, int status) const;
  std::string_view text_of(const ShellStage& stage) const;

  const std::string command_;
  const Strictness strictness_;
  const bool signals_jobs_ = command_.contains("$!") && command_.contains("kill");
  const CheckedCommand* const parent_ = nullptr;
  const ShellStage* const caller_ = nullptr;  // This step of the parent runs it.
  CheckedCommand& root_ = *this;
  const int depth_ = 0;
  const bool can_be_rewritten_ = true;
  // The steps of all scripts are numbered together. The number after a script's last step reports that its file has
  // changed.
  std::size_t first_number_ = 0, used_numbers_ = 0, nested_bytes_ = 0;
  bool has_changed_ = false;
  std::vector<Nested> nested_;
  std::vector<ShellPipeline> pipelines_;
  std::vector<Step> steps_;
  bool is_understood_ = false;
  int report_fd_ = step_report_fd_max;
  std::string script_, open_report_;
  std::vector<Fault> faults_;  // It has the first one for each status and blame.
};

}  // namespace m31::runtime
