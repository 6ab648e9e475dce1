#include "runtime/cluster/launchers/slurm_queue.h"

#include <fcntl.h>
#include <sys/epoll.h>
#include <sys/wait.h>

#include <array>
#include <csignal>
#include <sstream>

#include "runtime/base/addresses/address.h"
#include "runtime/base/processes/spawn_process.h"

namespace m31::runtime {
namespace {

constexpr std::chrono::milliseconds first_pause{500}, pause_max{30'000};
constexpr std::size_t answer_bytes_max = std::size_t{1} << 20;

}  // namespace

SlurmQueue::~SlurmQueue() {
  loop_.cancel_timer(timer_);
  end_squeue();
}

void SlurmQueue::watch(const std::string& job, OnReason on_reason) {
  jobs_[job] = std::move(on_reason);
  pause_ = first_pause;
  if (squeue_ == 0) ask_later();
}

void SlurmQueue::ask_later() {
  loop_.cancel_timer(timer_);
  timer_ = loop_.add_timer(deadline_after(pause_), [this] { ask(); });
  pause_ = std::min(2 * pause_, pause_max);
}

void SlurmQueue::ask() {
  SocketPair output = make_socket_pair();
  if (jobs_.empty() || !output.ours.is_open()) return;
  std::string jobs;
  for (const auto& [job, on_reason] : jobs_) jobs += (jobs.empty() ? "--jobs=" : ",") + job;
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, output.theirs.get(), STDOUT_FILENO);
  for (const int fd : {STDIN_FILENO, STDERR_FILENO})
    posix_spawn_file_actions_addopen(&actions, fd, "/dev/null", O_RDWR, 0);
  const char* words[] = {"env", "squeue", "--noheader", "--states=PENDING", "--format=%A %r", jobs.c_str(), nullptr};
  pid_t started = 0;
  if (spawn_process(started, "/usr/bin/env", actions, const_cast<char**>(words), environ) != 0) return;
  squeue_ = started;
  output_ = std::move(output.ours);
  loop_.watch(output_.get(), EPOLLIN, [this](std::uint32_t) { read_answer(); });
}

void SlurmQueue::read_answer() {
  std::array<char, 4096> some{};
  const ssize_t count = ::recv(output_.get(), some.data(), some.size(), MSG_DONTWAIT);
  if (count > 0) answer_.append(some.data(), static_cast<std::size_t>(count));
  if (count < 0 ? errno == EAGAIN : count > 0 && answer_.size() < answer_bytes_max) return;
  end_squeue();
  std::istringstream lines(std::exchange(answer_, {}));
  for (std::string job, reason; lines >> job && std::getline(lines >> std::ws, reason);)
    if (jobs_.contains(job) && reason != "None") jobs_[job](printable(reason));
  ask_later();
}

void SlurmQueue::end_squeue() {
  if (squeue_ == 0) return;
  loop_.unwatch(output_.get());
  output_.reset();
  ::kill(-squeue_, SIGKILL);
  ::waitpid(std::exchange(squeue_, 0), nullptr, 0);
}

}  // namespace m31::runtime
