#include "runtime/cluster/launchers/keeper.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>

#include <array>
#include <csignal>
#include <cstdio>
#include <cstdlib>

#include "runtime/base/processes/beside.h"
#include "runtime/base/processes/spawn_process.h"

namespace m31::runtime {
namespace {

using std::chrono::milliseconds;

// The keeper holds the shell's end of standard error too. Otherwise a launcher that reports its end there would die of
// SIGPIPE before it has cleaned up.
constexpr int lifeline_fd = 3, errors_fd = 4;
constexpr milliseconds time_after_input{500};

// The launcher leads a process group, and is not reaped before the keeper ends, so its number is not used again.
class KeptLauncher {
 public:
  explicit KeptLauncher(char** words) {
    sigset_t signals, before;
    sigemptyset(&signals);
    for (const int each : {SIGCHLD, SIGHUP, SIGINT, SIGTERM}) sigaddset(&signals, each);
    ::sigprocmask(SIG_BLOCK, &signals, &before);
    signals_.reset(::signalfd(-1, &signals, SFD_CLOEXEC));
    pid_ = ::fork();
    if (pid_ == 0) {
      ::setpgid(0, 0);
      ::sigprocmask(SIG_SETMASK, &before, nullptr);
      ::execvp(words[0], words);
    }
    if (pid_ <= 0) {
      std::fprintf(stderr, "%s%s (%s)\n", std::string(cannot_run).c_str(), words[0], system_message(errno).c_str());
      ::_exit(127);
    }
    ::setpgid(pid_, pid_);
    for (const int fd : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) ::close(fd);
  }

  // Returns when the launcher has ended or is to end. The result says whether the end of its input may suffice.
  bool await_order() const {
    for (bool has_agent = false; !has_ended();) {
      std::array<pollfd, 2> watched{{{.fd = lifeline_fd, .events = POLLIN}, {.fd = signals_.get(), .events = POLLIN}}};
      ::poll(watched.data(), watched.size(), -1);
      if (watched[1].revents && next_signal() != SIGCHLD) return false;
      if (char note = 0; watched[0].revents && ::read(lifeline_fd, &note, 1) <= 0) return has_agent;
      has_agent = has_agent || watched[0].revents;
    }
    return false;
  }

  // Returns false if it is still running after that time.
  bool await_end(milliseconds time) const {
    const auto deadline = std::chrono::steady_clock::now() + time;
    while (!has_ended()) {
      const auto left = std::chrono::ceil<milliseconds>(deadline - std::chrono::steady_clock::now());
      if (left.count() <= 0) return false;
      pollfd watched{.fd = signals_.get(), .events = POLLIN};
      if (::poll(&watched, 1, static_cast<int>(left.count())) > 0) next_signal();
    }
    return true;
  }

  void signal(int number) const { ::kill(-pid_, number); }
  void reap() const { ::waitpid(pid_, nullptr, WNOHANG); }

 private:
  bool has_ended() const {
    siginfo_t end{};
    return ::waitid(P_PID, static_cast<id_t>(pid_), &end, WEXITED | WNOHANG | WNOWAIT) != 0 || end.si_pid == pid_;
  }
  int next_signal() const {
    signalfd_siginfo taken{};
    return ::read(signals_.get(), &taken, sizeof taken) > 0 ? static_cast<int>(taken.ssi_signo) : SIGCHLD;
  }

  Fd signals_;
  pid_t pid_ = 0;
};

}  // namespace

EndingKeepers::~EndingKeepers() {
  for (const pid_t keeper : keepers_)
    while (::waitpid(keeper, nullptr, 0) < 0 && errno == EINTR) continue;
}

void EndingKeepers::add(pid_t keeper) {
  keepers_.push_back(keeper);
  std::erase_if(keepers_, [](pid_t each) { return ::waitpid(each, nullptr, WNOHANG) != 0; });
}

Keeper::~Keeper() {
  lifeline_.reset();
  if (pid_ > 0) ending_.add(pid_);
}

std::expected<void, std::string> Keeper::start(const KeptCommand& command, const Fd& data, const SocketPair& errors) {
  SocketPair lifeline = make_socket_pair();
  if (!lifeline.ours.is_open()) return std::unexpected(system_message(errno));
  ProcessCommand keeper{.path = beside_executable("m31d"),
                        .arguments = {"m31d", keeper_flag, std::to_string(command.time_to_end.count())},
                        .descriptors = {{STDIN_FILENO, data.get()},
                                        {STDOUT_FILENO, data.get()},
                                        {STDERR_FILENO, errors.theirs.get()},
                                        {lifeline_fd, lifeline.theirs.get()},
                                        {errors_fd, errors.ours.get()}},
                        .environment = command.environment,
                        .leads_session = true};
  keeper.arguments.insert(keeper.arguments.end(), command.words.begin(), command.words.end());
  const auto started = spawn_process(keeper);
  if (!started) return std::unexpected("cannot start " + keeper.path + ": " + system_message(started.error()));
  pid_ = *started;
  lifeline_ = std::move(lifeline.ours);
  return {};
}

void Keeper::note_running_agent() const { ::send(lifeline_.get(), "a", 1, MSG_DONTWAIT | MSG_NOSIGNAL); }

void keeper_main(char** arguments) {
  ::prctl(PR_SET_NAME, "m31d-keeper");
  for (const int fd : {lifeline_fd, errors_fd}) ::fcntl(fd, F_SETFD, FD_CLOEXEC);
  const KeptLauncher launcher(arguments + 1);
  if (launcher.await_order()) launcher.await_end(time_after_input);
  // This also reaches what a launcher that has ended left in its group.
  launcher.signal(SIGTERM);
  launcher.signal(SIGCONT);
  if (!launcher.await_end(milliseconds(std::strtol(arguments[0], nullptr, 10)))) {
    launcher.signal(SIGKILL);
    launcher.await_end(time_after_input);
  }
  launcher.reap();
  ::_exit(0);
}

}  // namespace m31::runtime
