#include "runtime/base/processes/first_process.h"

#include <sys/wait.h>
#include <unistd.h>

#include "runtime/base/processes/blocked_signals.h"

namespace m31::runtime {

void leave_first_process_behind() {
  if (::getpid() != 1) return;
  const sigset_t signals = signal_set({SIGCHLD, SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2});
  const BlockedSignals blocked(signals);
  const pid_t child = ::fork();
  if (child <= 0) return;
  for (;;) {
    siginfo_t taken{};
    const int number = ::sigwaitinfo(&signals, &taken);
    // A terminal sends its signals to the child too.
    if (number > 0 && number != SIGCHLD && (taken.si_code != SI_KERNEL || number == SIGHUP)) ::kill(child, number);
    int status = 0;
    for (pid_t ended = ::waitpid(-1, &status, WNOHANG); ended > 0; ended = ::waitpid(-1, &status, WNOHANG))
      if (ended == child) ::_exit(WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status));
  }
}

}  // namespace m31::runtime
