// ExchangedGroups: the partitions of a grouping whose records are in the depots of an exchange. Reducers there work as
// speculatively as those of a ReducerPool. The keys on which one has failed are left to the owner, which fetches them.
#pragma once

#include <map>
#include <memory>

#include "kernel/dataflow/exchange/task_repeater.h"
#include "kernel/dataflow/partitions/findings.h"
#include "kernel/dataflow/partitions/partition_set.h"

namespace m31::dataflow {

class ExchangedGroups {
 public:
  ExchangedGroups(std::shared_ptr<Shuffle> shuffle, std::shared_ptr<Findings> findings);

  // This is like ReducerPool::run.
  NativeStatus reduce(NativeCall& call, vm::Held function, StreamSorter& sorter);
  std::multimap<StagePlace, KeySpan>& leftovers() { return leftovers_; }

  void begin_fetching(KeySpan hashes);
  NativeStatus fetch(NativeCall& call, PartitionSet& to);

 private:
  void start_reducers(vm::Fibril& owner, vm::Held function);
  NativeStatus take(NativeCall& call, const Shuffle::Result& result, StreamSorter& sorter);

  const std::shared_ptr<Shuffle> shuffle_;
  const std::shared_ptr<Findings> findings_;
  const std::uint64_t task_count_;
  const std::shared_ptr<TaskRepeater> repeater_;
  std::shared_ptr<Shuffle> items_;  // This is the stage of the sorter, once there are items.
  enum class Phase : std::uint8_t { fresh, reducing, idle, fetching } phase_ = Phase::fresh;
  std::uint64_t reduced_hashes_ = 0;
  std::multimap<StagePlace, KeySpan> leftovers_;
};

}  // namespace m31::dataflow
