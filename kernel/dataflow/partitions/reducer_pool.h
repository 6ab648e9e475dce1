// ReducerPool: has reducers work through all partitions, as jobs that give their thread up now and then. Their work is
// speculative. A partition on which one has failed is left to the owner, so every error comes from the owner.
//
// The public functions are for the owner. Jobs that are still queued keep this object alive, but not its reducers.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <shared_mutex>
#include <vector>

#include "kernel/dataflow/partitions/reducer.h"

namespace m31::dataflow {

class ReducerPool final : public ScratchJobs {
 public:
  ReducerPool(std::shared_ptr<const PartitionSet> set, std::shared_ptr<Findings> findings);
  // Reducers call `function`. It is done when the reducers have ended, and their items are in the sorter.
  NativeStatus run(NativeCall& call, vm::Held function, StreamSorter& sorter);
  // Returns when no reducer runs any more, which takes about a millisecond.
  void close();

  struct Leftover {
    std::shared_ptr<const PartitionSet> set;
    const Partition* partition;
    PartitionTask::Progress progress;
  };
  // They are ordered by the places at which they have failed. REQUIRES: `run` is done.
  std::multimap<StagePlace, Leftover>& leftovers() { return leftovers_; }

 private:
  struct Worker {
    std::unique_ptr<Reducer> reducer;
    const Partition* partition = nullptr;
    bool has_job = false, has_begun = false;
    std::size_t heap_bytes = 0;
  };
  void recruit(vm::Fibril& owner, vm::Held function);
  void start_due_jobs() override;
  bool finds_work(Worker& worker);
  void work(Worker& worker);
  Reducer::Progress advance(Worker& worker);
  void end_task(Worker& worker, Reducer::Progress progress);

  const std::shared_ptr<const PartitionSet> set_;
  const std::shared_ptr<Findings> findings_;
  std::shared_mutex running_;  // Each job shares it while it touches a reducer.
  // The mutex guards the rest.
  std::deque<Worker> workers_;
  std::vector<const Partition*> waiting_;  // The largest one is last, and is taken first.
  std::uint64_t total_bytes_ = 0, taken_bytes_ = 0, ended_bytes_ = 0;
  std::multimap<StagePlace, Leftover> leftovers_;
};

}  // namespace m31::dataflow
