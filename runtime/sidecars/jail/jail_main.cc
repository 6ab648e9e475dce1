// m31-jail: runs one command of /bin/sh in a jail (namespaces.h), for the driver `sh`. Three processes: this one, which lives as long as the
// jail and dies with the thread that started it; its child, process 1 of the jail, which buries what dies there; and the program.
// When process 1 goes, for whatever reason, the kernel ends all that runs in the jail.
#include <climits>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/base/strings.h"
#include "runtime/base/processes/blocked_signals.h"
#include "runtime/sidecars/jail/apparmor_profile.h"
#include "runtime/sidecars/jail/jail_report.h"
#include "runtime/sidecars/jail/meter.h"
#include "runtime/sidecars/jail/namespaces.h"
#include "runtime/sidecars/jail/private_layers.h"

namespace m31::runtime {
namespace {

constexpr timespec look_every{0, 20'000'000}, refresh_layers_every{0, 250'000'000};

// The signals that are passed on to the programs, and SIGCHLD. Both outer processes block them, and wait for them.
sigset_t awaited_signals() { return signal_set({SIGCHLD, SIGHUP, SIGINT, SIGQUIT, SIGTERM}); }

// Waits for one of them, and sends it to `target`.
void pass_signal_on(pid_t target, const timespec* timeout) {
  const sigset_t signals = awaited_signals();
  siginfo_t info{};
  if (sigtimedwait(&signals, &info, timeout) < 0 || info.si_signo == SIGCHLD) return;
  const bool is_from_jail = getpid() == 1 && info.si_pid != 0;
  if (!is_from_jail) kill(target, info.si_signo);
}

void report(JailVerdict verdict, int number, std::string_view text = {}) {
  char bytes[jail_report_bytes_max];
  const JailReportHead head{verdict, number};
  text = text.substr(0, sizeof bytes - sizeof head);
  __builtin_memcpy(bytes, &head, sizeof head);
  __builtin_memcpy(bytes + sizeof head, text.data(), text.size());
  while (write(jail_report_fd, bytes, sizeof head + text.size()) < 0 && errno == EINTR) {
  }
}

[[noreturn]] void give_up(const JailTrouble& trouble) {
  report(JailVerdict::no_jail, trouble.error, trouble.what);
  _exit(1);
}

// Says what the programs use up, as long as somebody listens.
class UseReports {
 public:
  explicit UseReports(std::uint64_t memory_bytes_max) : meter_(memory_bytes_max) {}
  void tell() {
    const JailUse use = meter_.look();
    if (use == told_) return;
    told_ = use;
    report(JailVerdict::used, 0, {reinterpret_cast<const char*>(&use), sizeof use});
  }

 private:
  Meter meter_;
  JailUse told_;
};

// Until nothing runs in the jail any more.
[[noreturn]] void bury_all(pid_t program, UseReports* reports) {
  for (int status = 0, program_status = 0;;) {
    pid_t ended = waitpid(-1, &status, WNOHANG);
    const bool is_program = ended == program;
    if (is_program) program_status = status, ended = waitpid(-1, nullptr, WNOHANG | __WALL);
    const bool is_empty = ended < 0 && errno != EINTR;
    if (reports && (is_program || is_empty)) reports->tell();
    if (is_program || is_empty) report(is_empty ? JailVerdict::emptied : JailVerdict::ended, program_status);
    if (is_empty) _exit(0);
    if (ended != 0) continue;
    if (reports) reports->tell();
    pass_signal_on(-1, reports ? &look_every : nullptr);
  }
}

void set_program_variables() {
  const std::string_view prefix = jail_variable_prefix;
  std::vector<char*> settings;
  for (char** each = environ; *each; ++each)
    if (std::string_view(*each).starts_with(prefix)) settings.push_back(*each);
  for (const std::string_view each : settings) unsetenv(std::string(each.substr(0, each.find('='))).c_str());
  for (char* const each : settings) putenv(each + prefix.size());
}

// Process 1. `lifeline` ends with the process outside, should that be gone already. `memory_bytes`: that the programs may take; 0: not measured.
[[noreturn]] void keep_jail(const char* command, char** words, const char* folder, std::uint64_t memory_bytes, JailTask task, int lifeline) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  pollfd parent{lifeline, 0, 0};
  if (poll(&parent, 1, 0) != 0) _exit(1);
  close(lifeline);
  setsid();
  setenv("TMPDIR", jail_scratch, 1);
  if (auto trouble = confine_jail(memory_bytes, task)) give_up(*trouble);
  // Who could trace this process could say what it liked to whoever waits outside.
  prctl(PR_SET_DUMPABLE, 0);
  // Before the confinement, a folder in /proc or /dev would be the one of the machine.
  if (*folder && chdir(folder) != 0) give_up({jail_step_folder, errno});
  report(JailVerdict::running, 0);
  const pid_t program = fork();
  if (program < 0) give_up({"start a process", errno});
  if (program == 0) {
    const sigset_t signals = awaited_signals();
    sigprocmask(SIG_UNBLOCK, &signals, nullptr);
    set_program_variables();
    if (*words) execv(*words, words);
    else execl("/bin/sh", "sh", "-c", command, static_cast<char*>(nullptr));
    std::perror(*words ? *words : "/bin/sh");
    _exit(127);
  }
  for (int fd : {0, 1, 2}) close(fd);                     // whoever reads waits for their end
  close_range(jail_report_fd + 1, ~0U, 0);
  if (memory_bytes == 0) bury_all(program, nullptr);
  UseReports reports(memory_bytes);
  bury_all(program, &reports);
}

// Without a path, the profile is for this program.
int print_apparmor_profile(const char* path) {
  char own_path[PATH_MAX];
  if (!path && !(path = realpath("/proc/self/exe", own_path))) {
    std::perror("m31-jail: cannot find its own path in /proc/self/exe");
    return 1;
  }
  return std::fputs(apparmor_profile(path).c_str(), stdout) < 0 || std::fflush(stdout) != 0;
}

}  // namespace
}  // namespace m31::runtime

int main(int argc, char** argv) {
  using namespace m31::runtime;
  if ((argc == 2 || argc == 3) && std::string_view(argv[1]) == "--apparmor-profile") return print_apparmor_profile(argv[2]);
  std::vector<const char*> hidden;
  for (; argc > 2 && std::string_view(argv[1]) == jail_hide_flag; argc -= 2, argv += 2) hidden.push_back(argv[2]);
  JailTask task;
  if (argc > 3 && std::string_view(argv[1]) == jail_task_flag) {
    task = {argv[2], m31::whole_number(argv[3]).value_or(0)};
    argc -= 3, argv += 3;
  } else if (argc > 1 && std::string_view(argv[1]) == jail_worker_flag) {
    task.is_worker = true;
    --argc, ++argv;
  }
  task.hidden = hidden;
  const auto parent_pid = m31::whole_number<int>(argc < 5 ? "" : argv[1]);
  const auto memory_bytes = m31::whole_number(argc < 5 ? "" : argv[2]);
  if (!parent_pid || !memory_bytes || fcntl(jail_report_fd, F_SETFD, FD_CLOEXEC) != 0) {
    std::fputs("m31-jail is started by m31 to run programs for `sh`; it is not meant to be run directly\n", stderr);
    return 2;
  }
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (getppid() != parent_pid) return 1;
  int lifeline[2];
  if (pipe2(lifeline, O_CLOEXEC) != 0) give_up({"make a pipe", errno});
  if (auto trouble = leave_namespaces()) give_up(*trouble);
  const sigset_t signals = awaited_signals();
  sigprocmask(SIG_BLOCK, &signals, nullptr);
  const LayerRefresher layers(task);
  const pid_t jail = fork();
  if (jail < 0) give_up({"start a process", errno});
  if (jail == 0) {
    close(lifeline[1]);
    keep_jail(argv[3], argv + 5, argv[4], *memory_bytes, task, lifeline[0]);
  }
  for (int fd : {0, 1, 2, jail_report_fd}) close(fd);
  for (int fd = jail_report_fd + 1; fd <= step_report_fd_max; ++fd)
    if (fd != lifeline[1]) close(fd);
  for (;; layers.refresh()) {
    pass_signal_on(jail, layers.is_needed() ? &refresh_layers_every : nullptr);
    if (waitpid(jail, nullptr, WNOHANG) != 0) break;
  }
  return 0;
}
