#include "runtime/base/io/jobs.h"

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <climits>
#include <csignal>
#include <future>
#include <thread>
#include <tuple>
#include <utility>

#include "runtime/base/io/exit_delay.h"
#include "runtime/base/io/io_thread.h"

namespace m31::runtime {
namespace {

constexpr std::size_t cleanup_errors_bytes_max = std::size_t{64} << 10;
// timeout(1) and some front ends send one interrupt twice: to the process, and to its group.
constexpr std::chrono::milliseconds same_interrupt_within{10}, signalling_time_max{500};
constexpr std::chrono::seconds last_writes_time_max{5};

struct ProcessJobs {
  std::atomic<int> count{0}, exit_delays{0}, cleanup_delays{0}, stop_signal{0}, fatal_signal{0};
  std::atomic<int> stop_event{-1};  // It stays readable once all jobs are to stop.
  std::atomic<bool> exits_after_signalling{false};
  std::atomic<SteadyTime> ctrl_c_at{}, fatal_signal_at{};
};
constinit ProcessJobs process_jobs;

int stop_event() {
  static const int event = process_jobs.stop_event = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  if (process_jobs.stop_signal != 0) ::eventfd_write(event, 1);
  return event;
}

void die_if_due() {
  const int signal = process_jobs.fatal_signal;
  if (signal == 0 || process_jobs.count > 0 || process_jobs.exit_delays > 0 || process_jobs.cleanup_delays > 0) return;
  std::signal(signal, SIG_DFL);
  ::kill(::getpid(), signal);
}

// This is a signal handler.
void give_up_last_writes(int /*signal*/) {
  constexpr std::string_view loss =
      "m31sh: the last writes to the store may be lost, because it has not confirmed them\n";
  if (process_jobs.exit_delays.exchange(INT_MIN / 2) > 0)
    std::ignore = ::write(STDERR_FILENO, loss.data(), loss.size());
  process_jobs.cleanup_delays = INT_MIN / 2;
  die_if_due();
}

void set_once(std::atomic<int>& variable, int value) {
  int unset = 0;
  variable.compare_exchange_strong(unset, value);
}

}  // namespace

ExitDelay::ExitDelay() { ++process_jobs.exit_delays; }

ExitDelay::~ExitDelay() {
  --process_jobs.exit_delays;
  die_if_due();
}

void add_cleanup_delay(int count) {
  process_jobs.cleanup_delays += count;
  die_if_due();
}

Job::Job(Jobs& jobs, const JobOwner& owner, std::function<void(int)> on_stop)
    : jobs_(jobs),
      cell_(owner.cell),
      is_cleanup_(owner.is_cleanup),
      on_stop_(std::move(on_stop)),
      place_(jobs.all_.insert(jobs.all_.end(), this)) {
  member_.join(owner.scope);
  ++process_jobs.count;
  jobs_.was_used_ = true;
  jobs_.watch_process();
}

Job::~Job() {
  jobs_.all_.erase(place_);
  --process_jobs.count;
  die_if_due();
}

void Job::stop(int signal) {
  if (signal_ != 0) return;
  signal_ = are_all_jobs_stopped() ? process_jobs.stop_signal.load() : signal;
  stopped_at_ = std::chrono::steady_clock::now();
  on_stop_(signal_);
}

bool Job::was_ctrl_c_pressed_again() const { return last_ctrl_c() > stopped_at_ + same_interrupt_within; }

void Job::add_errors(std::string_view text) {
  if (is_interrupted_ && signal_ == SIGINT)
    jobs_.errors_ += text.substr(0, cleanup_errors_bytes_max - jobs_.errors_.size());
}

void Jobs::watch_process() {
  if (std::exchange(is_watching_, true)) return;
  io_.loop().watch(stop_event(), EPOLLIN, [this](std::uint32_t) {
    is_watching_ = false;
    io_.loop().unwatch(process_jobs.stop_event);
    interrupt_here(nullptr);
    if (process_jobs.exits_after_signalling) ::_exit(0);
  });
}

void Jobs::interrupt(const Cell& cell) {
  if (was_used_) io_.post([this, cell = &cell] { interrupt_here(cell); });
}

void Jobs::interrupt_here(const Cell* only) {
  for (Job* const job : all_) {
    if (job->is_cleanup_ || (only && job->cell_ != only)) continue;
    job->is_interrupted_ = true;
    job->stop(SIGINT);
  }
}

void Jobs::stop_those_of_stopped_scopes() {
  if (!was_used_) return;
  io_.post([this] {
    for (Job* const job : all_)
      if (job->member_.is_stopped() && !job->is_cleanup_) job->stop(SIGTERM);
  });
}

std::string Jobs::await_stopped() {
  for (; was_used_; std::this_thread::sleep_for(cleanup_look_every)) {
    const auto promise = std::make_shared<std::promise<std::optional<std::string>>>();
    auto answer = promise->get_future();
    const bool is_asked = io_.post([this, promise] {
      const bool is_left =
          std::ranges::any_of(all_, [](const Job* job) { return job->signal_ != 0 || are_all_jobs_stopped(); });
      promise->set_value(is_left ? std::nullopt : std::optional(std::exchange(errors_, {})));
    });
    if (!is_asked) break;
    if (auto errors = answer.get()) return std::move(*errors);
  }
  return {};
}

void stop_all_jobs(int signal) {
  set_once(process_jobs.stop_signal, signal);
  if (const int event = process_jobs.stop_event; event >= 0) ::eventfd_write(event, 1);
}

bool are_all_jobs_stopped() { return process_jobs.stop_signal != 0; }

void die_after_jobs(int signal) {
  const SteadyTime now = std::chrono::steady_clock::now();
  if (!is_dying()) {
    process_jobs.fatal_signal_at = now;
    std::signal(SIGALRM, give_up_last_writes);
    ::alarm(last_writes_time_max.count());
  } else if (signal != SIGPIPE && now > process_jobs.fatal_signal_at.load() + same_interrupt_within) {
    give_up_last_writes(signal);
  }
  set_once(process_jobs.fatal_signal, signal);
  stop_all_jobs(signal);
  die_if_due();
}

bool is_dying() { return process_jobs.fatal_signal != 0; }

// After a fatal signal, the process gives up as a whole, because it would die before it could report a fibril's error.
bool may_wait_for_last_writes(SteadyTime since) { return is_dying() || may_clean_up(since); }

bool may_clean_up(SteadyTime since) {
  return std::chrono::steady_clock::now() < since + last_writes_time_max &&
         last_ctrl_c() <= since + same_interrupt_within;
}

void signal_jobs_and_exit(int signal) {
  process_jobs.exits_after_signalling = true;
  stop_all_jobs(signal);
  if (process_jobs.count > 0) std::this_thread::sleep_for(signalling_time_max);
  ::_exit(0);
}

void note_ctrl_c() { process_jobs.ctrl_c_at = std::chrono::steady_clock::now(); }

SteadyTime last_ctrl_c() { return process_jobs.ctrl_c_at; }

}  // namespace m31::runtime
