#include "runtime/cluster/launchers/slurm_queue.h"

#include <sys/epoll.h>

#include <array>
#include <sstream>

#include "runtime/base/addresses/address.h"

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
  if (!output_.is_open()) ask_later();
}

void SlurmQueue::ask_later() {
  loop_.cancel_timer(timer_);
  timer_ = loop_.add_timer(deadline_after(pause_), [this] { ask(); });
  pause_ = std::min(2 * pause_, pause_max);
}

void SlurmQueue::ask() {
  if (jobs_.empty()) return;
  std::string jobs;
  for (const auto& [job, on_reason] : jobs_) jobs += (jobs.empty() ? "--jobs=" : ",") + job;
  const std::vector<std::string> words{"env", "squeue", "--noheader", "--states=PENDING", "--format=%A %r", jobs};
  auto output = squeue_.start({{"/usr/bin/env", words, {}, own_environment()}, STDOUT_FILENO});
  if (!output) return;
  output_ = std::move(*output);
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
  if (!output_.is_open()) return;
  loop_.unwatch(output_.get());
  output_.reset();
  squeue_.end();
}

}  // namespace m31::runtime
