// CheckedCommand: finds the failures that the status of /bin/sh does not show, which are those of all but the last
// program of a command. It rewrites the command so that each step reports its status on a pipe.
//
// `set -e -o pipefail` would not do. Debian's /bin/sh lacks it, and it fails for `grep` without a match, and for a
// program whose reader has had enough.
//
// It is pure, and is used by one thread.
#pragma once

#include <cstdint>

#include "runtime/drivers/sh/shell_syntax.h"
#include "runtime/sidecars/jail/jail_report.h"

namespace m31::runtime {

// These are the values of the argument `strict`: False, None and True.
enum class Strictness : std::uint8_t { never, usual, always, last = always };

// Returns the words that may name what a simple command runs: its first one, and those after a program such as `env`.
std::vector<std::string> programs_of(const ShellStage& stage);

class CheckedCommand {
 public:
  struct Fault {
    std::string step;
    int status = 0;
    bool is_certain = false;  // Otherwise the command may have meant to ignore it.
  };

  CheckedCommand(std::string command, Strictness strictness);
  bool is_understood() const { return is_understood_; }
  const std::string& script() const { return script_; }  // It is empty if the command can run as it is.
  int report_fd() const { return report_fd_; }

  void take_reports(std::string_view bytes);
  // Returns the first certain fault, or else the first other one. `status` is that of the whole command.
  std::optional<Fault> fault(int status) const;

 private:
  enum class Blame : std::uint8_t { none, possible, certain };
  struct Step {
    std::size_t pipeline = 0, stage = 0;
    std::uint64_t ends = 0;  // A step in a loop ends many times.
  };

  bool needs_reports(const ShellPipeline& pipeline) const;
  void write_script();
  const ShellStage& stage_of(const Step& step) const;
  bool has_lost_reader(const ShellStage& stage) const;
  void note_end(const Step& step, int status);
  Blame blame_for(const Step& step, int status) const;
  bool is_answer(const ShellStage& stage, int status) const;
  std::string_view text_of(const ShellStage& stage) const;

  const std::string command_;
  const Strictness strictness_;
  const bool signals_jobs_ = command_.contains("$!") && command_.contains("kill");
  std::vector<ShellPipeline> pipelines_;
  std::vector<Step> steps_;
  bool is_understood_ = false;
  int report_fd_ = step_report_fd_max;
  std::string script_, open_report_;
  std::vector<Fault> faults_;  // It has the first one for each status and certainty.
};

}  // namespace m31::runtime
