// Node: what the sessions of one process share: the scheduler, the I/O thread, drivers, the store. It starts nothing by
// itself: the I/O thread and a driver at the first call, the store when `fs` is first named.
//
// Thread: any.
#pragma once

#include <memory>
#include <mutex>
#include <string_view>
#include <vector>

#include "runtime/base/addresses/address.h"
#include "runtime/base/io/io_thread.h"
#include "runtime/drivers/driver.h"
#include "runtime/execution/node/mapper_threads.h"
#include "runtime/execution/scheduler/scheduler.h"
#include "runtime/session.h"

namespace m31::runtime {

class Constellation;
class MachineReader;
class ParseClient;
class RemoteCalls;
class StoreSource;

class Node {
 public:
  explicit Node(NodeOptions options);
  ~Node();  // REQUIRES: no session is left

  const NodeOptions& options() const { return options_; }
  // Returns its name in what it stores, where "here" would mean nothing: that of its agent, or else of its machine.
  std::string_view author_name() const;
  bool traces(std::string_view category) const;
  Scheduler& scheduler() { return scheduler_; }
  // Both are null while it connects to nobody.
  Constellation* constellation() { return is_connected_.load() ? constellation_.get() : nullptr; }
  RemoteCalls* remote_calls() { return is_connected_.load() ? remote_calls_.get() : nullptr; }
  Constellation& need_constellation();  // If there is none, it makes one with the agents of its options.
  IoThread& io() { return io_; }
  MachineReader& machine();  // It is made at the first call.
  MapperThreads& mapper_threads() { return mapper_threads_; }
  Driver* driver(std::string_view name);   // made at first use, and anew once it has failed; null when there is none
  std::shared_ptr<ParseClient> parsers();  // for driver_table.cc, under the driver's lock
  std::shared_ptr<StoreSource> store_source();       // likewise, or before the node has a session
  std::optional<Address> first_agent() const;        // The shared store is that of this agent, if there is one.
  bool shares_store_with(const std::string& agent);  // It is false for a local store. REQUIRES: there are agents.
  Driver* driver_if_made(std::string_view name);
  void cancel_calls(std::uint64_t fibril);  // of all drivers that were made

 private:
  SchedulerOptions scheduler_options();

  const NodeOptions options_;
  SchedulerSlabs slabs_;
  IoThread io_;
  std::unique_ptr<Constellation> constellation_;
  std::unique_ptr<RemoteCalls> remote_calls_;
  std::atomic<bool> is_connected_{false};
  Scheduler scheduler_;
  MapperThreads mapper_threads_{scheduler_.cores()};
  std::mutex mutex_;  // guards what follows
  std::vector<std::unique_ptr<Driver>> drivers_;
  std::vector<std::unique_ptr<Driver>> failed_drivers_;  // whose calls may still be under way
  std::unique_ptr<MachineReader> machine_;
  std::shared_ptr<ParseClient> parsers_;
  std::shared_ptr<StoreSource> store_source_;
};

}  // namespace m31::runtime
