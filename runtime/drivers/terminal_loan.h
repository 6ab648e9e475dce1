// TerminalLoan: the terminal of this process, lent to one program at a time that runs for `sh` without a jail. Programs
// run in groups of their own, which the terminal takes for background jobs: one that reads from it, or changes its
// settings, is stopped by the kernel until its group is put into the foreground. It is given back with the settings
// that it had.
//
// Thread: the I/O thread.
#pragma once

#include <sys/types.h>
#include <termios.h>

#include <optional>
#include <string>

#include "runtime/base/io/fd.h"

namespace m31::runtime {

// Whether one of the processes that `leader` started, and that are in its group still, is stopped. Some catch the
// signal that is for all of the group, tidy up, and then stop themselves alone, perhaps when the group has the
// terminal already.
bool is_member_stopped(pid_t leader);

class TerminalLoan {
 public:
  ~TerminalLoan() { take_back(group_); }

  // Whether there is one that could be lent: a controlling terminal.
  static bool is_possible();
  // To the process group of a program. Nothing, or why not.
  std::optional<std::string> lend(pid_t group, const std::string& command);
  void take_back(pid_t group);  // if it has it
  // These two require that it is lent.
  std::optional<termios> present_settings() const;
  void change_settings(const termios& settings);
  bool is_lent_to(pid_t group) const { return group_ == group && group > 0; }
  static bool is_lent();  // to anybody. Any thread
  bool is_ours() const;   // this process is in the foreground

 private:
  Fd terminal_;  // open while it is lent
  pid_t group_ = -1;
  std::string command_;
  termios settings_{};
};

}  // namespace m31::runtime
