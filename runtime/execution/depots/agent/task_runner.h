// TaskRunner: one thread of a depot that runs tasks. A task first gathers its keys from all lots, and only then reports
// results, so a lost lot cannot spoil one.
#pragma once

#include "runtime/execution/depots/agent/peers.h"
#include "runtime/execution/depots/agent/reducer_process.h"
#include "runtime/execution/depots/agent/task_queue.h"

namespace m31::runtime::depot {

// The threads of a depot share this.
struct Depot {
  const Means means;
  const Setup setup;
  ShellLink& shell;
  Holdings holdings{setup.id, means};
  Peers peers{setup, means, shell, holdings};
  TaskQueue tasks;
};

class TaskRunner {
 public:
  explicit TaskRunner(Depot& depot);
  [[noreturn]] void run();

 private:
  using NumberedRuns = std::multimap<std::uint64_t, Run>;
  void carry_out();
  std::vector<Run> gather();  // They are in the order of their numbers, and there are none if it has stalled.
  void gather_from(const Source& source, NumberedRuns& runs, Gathered& moved);
  void send_records(std::vector<Run> runs);
  void reduce(std::vector<Run> runs);
  void encode(std::vector<Run> runs);
  void add_up(std::vector<Run> runs);
  void write();
  void index(std::vector<Run> runs);
  bool prepare_reducer();
  std::string take_findings();                       // The rest of the output is added to the parcel.
  void report(std::uint64_t to, std::string bytes);  // The result names that parcel.

  Depot& depot_;
  dataflow::BlockStore& store_;
  ReducerProcess reducer_;
  Task task_;
  Run parcel_;
  // Once this is set, the task reports nothing more, and only frees what it has gathered.
  std::optional<dataflow::TaskEnd> early_end_;
};

}  // namespace m31::runtime::depot
