// Reduction: has all partitions of one grouping or join reduced, here or in an exchange, and hands the owner those on
// which reducers have failed. They come in the order of the failures, so the owner meets the first error first.
#pragma once

#include <map>
#include <memory>
#include <optional>

#include "kernel/dataflow/partitions/exchanged_groups.h"
#include "kernel/dataflow/partitions/reducer_pool.h"

namespace m31::dataflow {

class Reduction {
 public:
  // The records are in `shuffle` unless that is null. `set` is empty then.
  Reduction(std::shared_ptr<PartitionSet> set, std::shared_ptr<Shuffle> shuffle);
  ~Reduction();
  Reduction(const Reduction&) = delete;

  // The results are lists of at most one `_Partition`.
  NativeStatus next_leftover(NativeCall& call, StreamSorter& sorter, vm::Held function);
  NativeStatus all_as_one(NativeCall& call, StreamSorter& sorter);
  const Findings& findings() const { return *findings_; }

 private:
  void begin_fetching(KeySpan hashes);
  NativeStatus complete_set(NativeCall& call);
  NativeStatus reduce_set(NativeCall& call, StreamSorter& sorter, vm::Held function);
  NativeStatus owners_task(NativeCall& call, StreamSorter& sorter, const ReducerPool::Leftover& work);

  const std::shared_ptr<Findings> findings_ = std::make_shared<Findings>();
  std::optional<ExchangedGroups> exchanged_;
  std::shared_ptr<PartitionSet> set_;  // With an exchange, it has the records that were fetched last.
  std::shared_ptr<ReducerPool> reducers_;
  std::multimap<StagePlace, ReducerPool::Leftover> leftovers_;
  words::Counted<StreamSorter>
      unfinished_;  // It is cleared unless it gets all items, because it may keep depots alive.
  bool fetches_all_ = false;
};

}  // namespace m31::dataflow
