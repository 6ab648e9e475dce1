// Node: what the sessions of one process share: processors, the I/O thread, drivers, the store. It
// starts nothing by itself: a worker thread when some processor has work to share, the I/O
// thread and a driver at the first call, the store when `fs` is first named.
//
// Thread: any, unless said otherwise. Processors are never removed, only claimed again.
#pragma once

#include <array>
#include <atomic>
#include <memory>
#include <mutex>
#include <string_view>
#include <thread>
#include <vector>

#include "runtime/concurrency/pool.h"
#include "runtime/drivers/driver.h"
#include "runtime/fault_injection/torment.h"
#include "runtime/io/io_thread.h"
#include "runtime/scheduler/long_running_functions.h"
#include "runtime/scheduler/processor.h"
#include "runtime/scheduler/stall_monitor.h"
#include "runtime/session.h"

namespace m31::runtime {

class Sandbox;
class ParseClient;

class Node {
 public:
  explicit Node(NodeOptions options);
  ~Node();                                       // REQUIRES: no session is left

  const NodeOptions& options() const { return options_; }
  Slabs& fibril_slabs() { return fibril_slabs_; }
  Slabs& channel_slabs() { return channel_slabs_; }
  IoThread& io() { return io_; }
  Driver* driver(std::string_view name);         // made at first use, and anew once it has failed; null when there is none
  std::shared_ptr<ParseClient> parsers();        // for driver_table.cc, under the driver's lock
  Driver* driver_if_made(std::string_view name);
  void cancel_calls(std::uint64_t fibril);       // of all drivers that were made

  // A processor for a session: its own until given back. Null when there are too many sessions.
  Processor* claim_processor();
  void give_back(Processor& processor);
  Processor& processor(std::uint16_t index) { return *processors_[index]; }
  std::uint16_t processor_count() const { return count_.load(std::memory_order_acquire); }
  unsigned workers_max() const;
  bool has_workers() const { return workers_.load(std::memory_order_relaxed) > 0; }

  void offer_work(Processor& from);              // starts or wakes a worker of its lane
  Processor* worker(WorkerKind worker_kind);     // one after the other, each made at first use; null: there can be none
  bool others_are_awake(std::uint16_t index) const;
  LongRunningFunctions& long_running_functions() { return long_running_functions_; }
  StallMonitor& stall_monitor() { return stall_monitor_; }
  bool is_stopping() const { return stopping_.load(std::memory_order_relaxed); }

  void end_sandbox(Sandbox& sandbox, std::string kind, std::string message);   // with all that runs in it; any thread
  void end_in_time(Sandbox& sandbox);            // when the wall time that it may take is over

  bool traces(std::string_view category) const;
  const Torment& torment() const { return torment_; }

 private:
  Processor* add_processor(WorkerKind worker_kind);   // under mutex_
  Processor* start_worker(WorkerKind worker_kind);   // under mutex_; null when there are enough
  void serve(Processor& processor);

  const NodeOptions options_;
  LongRunningFunctions long_running_functions_;
  const Torment torment_ = Torment::from_environment();
  Slabs fibril_slabs_, channel_slabs_;
  IoThread io_;
  std::mutex mutex_;                             // guards what follows, but for the atomics
  std::array<std::unique_ptr<Processor>, processors_max> processors_;
  std::atomic<std::uint16_t> count_{0};
  std::vector<Processor*> unclaimed_;
  std::vector<std::thread> threads_;
  std::vector<std::unique_ptr<Driver>> drivers_;
  std::vector<std::unique_ptr<Driver>> failed_drivers_;   // whose calls may still be under way
  std::shared_ptr<ParseClient> parsers_;
  std::atomic<unsigned> workers_{0};             // of both lanes
  std::array<std::vector<Processor*>, 2> workers_by_kind_; // work, slow
  std::array<std::size_t, 2> next_worker_{};
  std::atomic<bool> all_workers_started_{false};
  std::atomic<bool> stopping_{false};
  StallMonitor stall_monitor_{*this};
};

}  // namespace m31::runtime
