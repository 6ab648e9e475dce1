#include "runtime/drivers/terminal_loan.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <sstream>
#include <utility>
#include <vector>

#include "runtime/base/machine/small_file.h"
#include "runtime/base/processes/blocked_signals.h"

namespace m31::runtime {
namespace {

std::atomic<bool> lent{false};  // a process has one terminal

Fd open_terminal() { return Fd(::open("/dev/tty", O_RDWR | O_CLOEXEC | O_NOCTTY)); }

std::string read_all(const std::string& path) { return std::string(SmallFile(path.c_str()).text()); }

bool is_stopped_in(pid_t group, const std::string& process) {
  const std::string stat = read_all("/proc/" + process + "/stat");
  const std::size_t name_end = stat.rfind(')');
  char state = 0;
  int parent = 0, its_group = 0;
  if (name_end == std::string::npos) return false;
  std::istringstream fields(stat.substr(name_end + 1));
  return fields >> state >> parent >> its_group && state == 'T' && its_group == group;
}

}  // namespace

bool is_member_stopped(pid_t leader) {
  constexpr std::size_t looked_at_max = 100;
  std::vector<std::string> processes = {std::to_string(leader)};
  for (std::size_t i = 0; i < processes.size() && i < looked_at_max; ++i) {
    std::istringstream children(read_all("/proc/" + processes[i] + "/task/" + processes[i] + "/children"));
    for (std::string child; children >> child;) {
      if (is_stopped_in(leader, child)) return true;
      processes.push_back(child);
    }
  }
  return false;
}

bool TerminalLoan::is_lent() { return lent.load(std::memory_order_relaxed); }

bool TerminalLoan::is_possible() { return open_terminal().is_open(); }

bool TerminalLoan::is_ours() const {
  const Fd terminal = open_terminal();
  return terminal.is_open() && tcgetpgrp(terminal.get()) == getpgrp();
}

std::optional<std::string> TerminalLoan::lend(pid_t group, const std::string& command) {
  if (is_lent_to(group)) {
    // The shell around us took it, and gave it back to us, not to whom we had lent it.
    if (tcgetpgrp(terminal_.get()) == getpgrp()) tcsetpgrp(terminal_.get(), group);
    return {};
  }
  if (group_ > 0) return "`" + command_ + "` is using it: run interactive programs one at a time";
  Fd terminal = open_terminal();
  if (!terminal.is_open()) return "there is none";
  if (tcgetpgrp(terminal.get()) != getpgrp()) return "this process runs in the background";
  if (tcgetattr(terminal.get(), &settings_) != 0 || tcsetpgrp(terminal.get(), group) != 0) return system_message(errno);
  terminal_ = std::move(terminal);
  group_ = group;
  lent.store(true);
  command_ = command;
  return {};
}

std::optional<termios> TerminalLoan::present_settings() const {
  termios settings{};
  return tcgetattr(terminal_.get(), &settings) == 0 ? std::optional(settings) : std::nullopt;
}

void TerminalLoan::change_settings(const termios& settings) {
  const BlockedSignals blocked(signal_set({SIGTTOU}));
  tcsetattr(terminal_.get(), TCSADRAIN, &settings);
}

void TerminalLoan::take_back(pid_t group) {
  if (!is_lent_to(group)) return;
  group_ = -1;
  // A background process that changes the terminal is stopped, unless it blocks this signal.
  const BlockedSignals blocked(signal_set({SIGTTOU}));
  // Who else has it meanwhile, such as the shell around us, keeps it.
  const pid_t holder = tcgetpgrp(terminal_.get());
  const bool is_free = holder == group || ::kill(-holder, 0) != 0;
  if (is_free && tcsetpgrp(terminal_.get(), getpgrp()) == 0) tcsetattr(terminal_.get(), TCSADRAIN, &settings_);
  terminal_.reset();
  lent.store(false);
}

}  // namespace m31::runtime
