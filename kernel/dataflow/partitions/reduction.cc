#include "kernel/dataflow/partitions/reduction.h"

namespace m31::dataflow {

Reduction::Reduction(std::shared_ptr<PartitionSet> set, std::shared_ptr<Shuffle> shuffle) : set_(std::move(set)) {
  if (shuffle) exchanged_.emplace(std::move(shuffle), findings_);
}

Reduction::~Reduction() {
  if (reducers_) reducers_->close();
  set_->abandon();
  if (unfinished_) unfinished_->clear();
}

void Reduction::begin_fetching(KeySpan hashes) {
  if (!exchanged_) return;
  exchanged_->begin_fetching(hashes);
  reducers_.reset();
  set_ = std::make_shared<PartitionSet>(set_->scratch, set_->function(), true);
}

NativeStatus Reduction::complete_set(NativeCall& call) {
  const NativeStatus status = exchanged_ ? exchanged_->fetch(call, *set_) : NativeStatus::done;
  return status == NativeStatus::done ? set_->finish(call) : status;
}

NativeStatus Reduction::reduce_set(NativeCall& call, StreamSorter& sorter, vm::Held function) {
  if (const NativeStatus status = complete_set(call); status != NativeStatus::done) return status;
  if (!reducers_) reducers_ = std::make_shared<ReducerPool>(set_, findings_);
  const NativeStatus status = reducers_->run(call, function, sorter);
  if (status == NativeStatus::done) leftovers_.merge(reducers_->leftovers());
  return status;
}

// If `work` names no partition, the task has all of its set.
NativeStatus Reduction::owners_task(NativeCall& call, StreamSorter& sorter, const ReducerPool::Leftover& work) {
  vm::Root tasks(call.heap, vm::make_list(call.heap, true, 1));
  const std::vector<const Partition*> partitions =
      work.partition ? std::vector{work.partition} : work.set->partitions();
  words::Counted<PartitionTask> task(new PartitionTask(work.set, partitions, findings_));
  task->give_to_owner(words::retained(sorter), work.progress);
  vm::list_append(call.heap, tasks, vm::make_handle(call.heap, task.release()));
  return done(call, tasks.get());
}

NativeStatus Reduction::next_leftover(NativeCall& call, StreamSorter& sorter, vm::Held function) {
  unfinished_ = words::retained(sorter);
  NativeStatus status = exchanged_ ? exchanged_->reduce(call, function, sorter) : NativeStatus::done;
  if (status == NativeStatus::done) status = reduce_set(call, sorter, function);
  if (status != NativeStatus::done) return status;
  if (findings_->needs_one_table()) return done(call, vm::make_list(call.heap, true, 0));
  const StagePlace first = leftovers_.empty() ? StagePlace{UINT64_MAX} : leftovers_.begin()->first;
  if (auto* const far = exchanged_ ? &exchanged_->leftovers() : nullptr;
      far && !far->empty() && (leftovers_.empty() || far->begin()->first < first)) {
    begin_fetching(far->extract(far->begin()).mapped());
    return NativeStatus::again;
  }
  findings_->report_warnings(call.fibril, first);
  if (leftovers_.empty()) return unfinished_.reset(), done(call, vm::make_list(call.heap, true, 0));
  return owners_task(call, sorter, leftovers_.extract(leftovers_.begin()).mapped());
}

NativeStatus Reduction::all_as_one(NativeCall& call, StreamSorter& sorter) {
  if (!std::exchange(fetches_all_, true)) begin_fetching(depot::all_hashes);
  const NativeStatus status = complete_set(call);
  return status == NativeStatus::done ? owners_task(call, sorter, {set_, nullptr}) : status;
}

}  // namespace m31::dataflow
