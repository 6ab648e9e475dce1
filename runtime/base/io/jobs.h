// Job control. A job is work in another process that has to end when this one stops it: an external program, or a call
// on another node. Each program has its own process group, so signals reach it only if they are passed on from here.
//
// A job that is stopped gets a signal and some time to clean up, and is then killed. SIGPIPE stands for "its result is
// no longer needed": the job closes the pipe if its output is a stream, and otherwise sends SIGTERM.
//
// Thread: the I/O thread, unless a function says otherwise.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <list>
#include <optional>
#include <string>
#include <string_view>

#include "runtime/base/concurrency/scope.h"
#include "runtime/base/io/event_loop.h"
#include "runtime/base/io/job_owner.h"

namespace m31::runtime {

class IoThread;
class Jobs;

inline constexpr std::chrono::milliseconds cleanup_time{3000}, cleanup_look_every{2};

class Job {
 public:
  // `on_stop` is called at most once, and must not destroy a job.
  Job(Jobs& jobs, const JobOwner& owner, std::function<void(int signal)> on_stop);
  ~Job();
  Job(const Job&) = delete;

  // A job that serves one cell after another is only interrupted with its present one.
  void set_cell(const Cell* cell) { cell_ = cell; }
  void stop(int signal);                  // Only the first call has an effect.
  int signal() const { return signal_; }  // It is 0 until the job is stopped.
  // These require that it has been stopped.
  std::chrono::nanoseconds time_since_stop() const { return std::chrono::steady_clock::now() - stopped_at_; }
  bool was_ctrl_c_pressed_again() const;
  // Keeps what it writes to standard error while it cleans up after a signal to the shell.
  void add_errors(std::string_view text);

 private:
  friend class Jobs;
  Jobs& jobs_;
  const Cell* cell_;
  const bool is_cleanup_;
  ScopeMember member_;
  const std::function<void(int)> on_stop_;
  const std::list<Job*>::iterator place_;
  int signal_ = 0;
  bool is_interrupted_ = false;
  SteadyTime stopped_at_;
};

// These are the jobs of one node.
class Jobs {
 public:
  explicit Jobs(IoThread& io) : io_(io) {}

  // Sends SIGINT to the jobs that the cell has started. Any thread may call it.
  void interrupt(const Cell& cell);
  void stop_those_of_stopped_scopes();  // They get SIGTERM. Any thread may call it.
  // Blocks until the stopped jobs have ended, and returns their standard error. The I/O thread must not call it.
  std::string await_stopped();

 private:
  friend class Job;
  void watch_process();
  void interrupt_here(const Cell* only);

  IoThread& io_;
  std::list<Job*> all_;
  std::string errors_;
  bool is_watching_ = false;
  std::atomic<bool> was_used_{false};
};

// The following functions concern the whole process. Any thread may call them, and so may a signal handler.

// Stops all present and future jobs with this signal, because the process is about to exit.
void stop_all_jobs(int signal);
bool are_all_jobs_stopped();
// Does the same, and then lets the signal end this process as soon as no job and no ExitDelay is left. The latter count
// for five seconds, or until a second signal.
void die_after_jobs(int signal);
bool is_dying();
// Such a signal also waits, for as long, while fibrils run their `finally` blocks. The argument is 1 or -1.
void add_cleanup_delay(int count);
// Returns whether a fibril that was killed at that time may still wait for the store. A second Ctrl-C ends that wait.
bool may_wait_for_last_writes(SteadyTime since);
// Sends the signal to all jobs, and exits before any fibril can notice that.
[[noreturn]] void signal_jobs_and_exit(int signal);
// A front end calls this for each Ctrl-C. It kills the jobs that are cleaning up.
void note_ctrl_c();
SteadyTime last_ctrl_c();
// Returns whether a fibril that was stopped at that time may still run its `finally` blocks.
bool may_clean_up(SteadyTime since);

}  // namespace m31::runtime
