// Scheduler: the set of processors of one process, and the threads that drive its workers (scheduler.md). A worker is
// started when some processor has work to share. It knows no driver and no I/O: what it needs of them is handed in.
//
// Thread: any, unless said otherwise. Processors are never removed, only claimed again.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "runtime/base/concurrency/pool.h"
#include "runtime/execution/fault_injection/torment.h"
#include "runtime/execution/scheduler/long_running_functions.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/stall_monitor.h"
#include "runtime/isolation/recording/activity.h"
#include "runtime/session.h"

namespace m31::runtime {

class Constellation;

struct SchedulerOptions {
  unsigned processors = 0;      // 0: one for each core that the process may use
  bool has_no_workers = false;  // Fibrils stay on their session's processor. Flows still use all cores.
  bool traces_fibrils = false;
  bool keeps_loop_stats = false;
  Place place = Place::automatic;
  bool uses_shared_store = false, reads_stale = false, fetches_on_agents = false;  // as in NodeOptions
  std::function<bool(const std::string& agent)> shares_store_with;
  // Gives up the calls of drivers that a killed fibril waited for.
  std::function<void(std::uint64_t fibril)> cancel_calls;
  // Runs a function later, on a thread that drives no processor.
  std::function<void(std::chrono::milliseconds, std::function<void()>)> run_after;
};

// The memory of fibril records and channels. Apart from the Scheduler, for whatever holds a channel may outlive that.
struct SchedulerSlabs {
  Slabs fibrils, channels;
};

class Scheduler {
 public:
  Scheduler(SchedulerOptions options, SchedulerSlabs& slabs);
  ~Scheduler() { stop(); }
  // Joins its threads and delivers the messages under way. Mailboxes still take tasks, which never run.
  // REQUIRES: no session is left
  void stop();
  bool is_stopping() const { return stopping_.load(std::memory_order_relaxed); }

  const SchedulerOptions& options() const { return options_; }
  const Torment& torment() const { return torment_; }
  SchedulerSlabs& slabs() { return slabs_; }
  LongRunningFunctions& long_running_functions() { return long_running_functions_; }
  const std::shared_ptr<Activity>& activity() const { return activity_; }
  StallMonitor& stall_monitor() { return stall_monitor_; }

  void use_agents(Constellation& agents);  // From now on, all processors may send turns to them.

  // A processor for a session: its own until given back. Null when there are too many sessions.
  Processor* claim_processor();
  void give_back(Processor& processor);
  Processor& processor(std::uint16_t index) { return *processors_[index]; }
  std::uint16_t processor_count() const { return count_.load(std::memory_order_acquire); }
  Processor& home_of(const Channel& channel) { return processor(channel.home()->index()); }

  unsigned cores() const;
  unsigned workers_max() const { return options_.has_no_workers ? 0 : cores() - 1; }  // The thread in eval is one.
  bool has_workers() const { return workers_.load(std::memory_order_relaxed) > 0; }
  void offer_work(Processor& from);           // starts or wakes a worker that may steal from it
  Processor* worker(WorkerKind worker_kind);  // round robin, each made at first use; null: there can be none
  bool has_idle_worker() const;               // a general one that sleeps, or is not started yet
  bool others_are_awake(std::uint16_t index) const;

  void end_sandbox(Sandbox& sandbox, ErrorKind kind, std::string message);  // with all that runs in it
  void end_in_time(Sandbox& sandbox);                                       // when its wall time is over

 private:
  Processor* add_processor(WorkerKind worker_kind);  // under mutex_
  Processor* start_worker(WorkerKind worker_kind);   // under mutex_; null when there are enough
  void serve(Processor& processor);

  const SchedulerOptions options_;
  const Torment torment_ = Torment::from_environment();
  SchedulerSlabs& slabs_;
  LongRunningFunctions long_running_functions_;
  const std::shared_ptr<Activity> activity_ = std::make_shared<Activity>();
  std::mutex mutex_;  // guards what follows, but for the atomics
  std::array<std::unique_ptr<Processor>, processors_max> processors_;
  std::atomic<std::uint16_t> count_{0};
  Constellation* agents_ = nullptr;
  std::vector<Processor*> unclaimed_;
  std::vector<std::thread> threads_;
  std::atomic<unsigned> workers_{0};                        // of both kinds
  std::array<std::vector<Processor*>, 2> workers_by_kind_;  // general, long-running
  std::array<std::size_t, 2> next_worker_{};
  std::atomic<bool> all_workers_started_{false};
  std::atomic<bool> stopping_{false};
  StallMonitor stall_monitor_{*this};
};

}  // namespace m31::runtime
