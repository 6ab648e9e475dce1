#include "kernel/dataflow/partitions/reducer_pool.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "kernel/base/ensure.h"

namespace m31::dataflow {
namespace {

constexpr std::chrono::milliseconds reducing_job_time{20};
constexpr std::size_t reducer_heap_bytes_min = std::size_t{1} << 20, reducer_room_bytes_max = std::size_t{12} << 20;
constexpr std::size_t waiting_item_bytes_max = std::size_t{32} << 20;

}  // namespace

ReducerPool::ReducerPool(std::shared_ptr<const PartitionSet> set, std::shared_ptr<Findings> findings)
    : ScratchJobs(set->scratch, set->function()),
      set_(std::move(set)),
      findings_(std::move(findings)),
      waiting_(set_->partitions()) {
  std::ranges::sort(waiting_, {}, &Partition::bytes);
  for (const Partition* const each : waiting_) total_bytes_ += each->bytes;
}

// A reducer that has run out of memory is replaced. REQUIRES: the mutex is locked.
void ReducerPool::recruit(vm::Fibril& owner, vm::Held function) {
  const std::size_t memory_bytes = std::max(set_->memory_bytes() / 2, reducer_heap_bytes_min);
  if (workers_.empty()) {
    // Further copies of the program's values have to be small beside the work.
    const std::size_t copied_bytes = Reducer::copied_bytes(owner, function.value) + 1;
    const std::size_t worthwhile = 1 + (8 * total_bytes_ + reducer_heap_bytes_min) / copied_bytes;
    workers_.resize(
        std::min<std::size_t>({scratch->thread_count(), waiting_.size(), worthwhile, memory_bytes / copied_bytes}));
  }
  for (Worker& worker : workers_) {
    if (worker.reducer || findings_->needs_one_table()) continue;
    worker.reducer = std::make_unique<Reducer>(owner, function, this);
    worker.reducer->limit(scratch->free_bytes() / 4 * 3, owner.stack_bytes_max);
    if (worker.reducer->holds_handles()) findings_->ask_for_one_table();
  }
}

NativeStatus ReducerPool::run(NativeCall& call, vm::Held function, StreamSorter& sorter) {
  if (const NativeStatus status = findings_->pass_items_to(sorter, call); status != NativeStatus::done) return status;
  std::unique_lock lock(mutex);
  if (has_failed()) return raise(call);
  if (!waiting_.empty()) recruit(call.fibril, function);
  start_due_jobs();
  if (findings_->waiting_bytes() > 0) return NativeStatus::again;
  const bool has_ended = job_count() == 0;
  std::size_t held_bytes = set_->store().held_bytes();
  for (const Worker& worker : workers_) held_bytes += has_ended ? 0 : worker.heap_bytes;
  scratch->charge_memory(held_bytes);
  scratch->show_progress(call.fibril, set_->activity(), has_ended ? total_bytes_ : ended_bytes_, total_bytes_);
  if (!has_ended) return wait(call);
  ENSURE(ended_bytes_ == taken_bytes_ || findings_->needs_one_table() || is_abandoned(), ended_bytes_, taken_bytes_);
  for (; !waiting_.empty(); waiting_.pop_back()) leftovers_.emplace(StagePlace(), Leftover{set_, waiting_.back()});
  lock.unlock();
  close();
  return NativeStatus::done;
}

void ReducerPool::close() {
  abandon();
  const std::lock_guard nobody_runs(running_);
  const std::lock_guard lock(mutex);
  workers_.clear();
}

void ReducerPool::start_due_jobs() {
  for (Worker& worker : workers_) {
    if (worker.has_job || !finds_work(worker)) continue;
    submit([this, &worker] {
      const std::shared_lock running(running_);
      if (!is_abandoned()) work(worker);
    });
    worker.has_job = true;
  }
}

// Returns whether the worker has a partition, and may go on with it. REQUIRES: the mutex is locked.
bool ReducerPool::finds_work(Worker& worker) {
  if (!worker.reducer || is_abandoned() || findings_->needs_one_table()) return false;
  if (findings_->waiting_bytes() > std::min(set_->memory_bytes() / 16, waiting_item_bytes_max)) return false;
  if (worker.partition || waiting_.empty()) return worker.partition != nullptr;
  const std::uint64_t open_bytes = taken_bytes_ - ended_bytes_;
  if (open_bytes > 0 &&
      (open_bytes + waiting_.back()->bytes) * Reducer::heap_bytes_per_record_byte > set_->memory_bytes())
    return false;
  worker.partition = waiting_.back();
  taken_bytes_ += worker.partition->bytes;
  waiting_.pop_back();
  return true;
}

void ReducerPool::work(Worker& worker) {
  const auto end = std::chrono::steady_clock::now() + reducing_job_time;
  for (bool goes_on = true; goes_on;) {
    const Reducer::Progress progress = advance(worker);
    const std::lock_guard lock(mutex);
    if (progress != Reducer::Progress::going) end_task(worker, progress);
    worker.heap_bytes = worker.reducer ? worker.reducer->heap_bytes() : 0;
    worker.has_job = goes_on = std::chrono::steady_clock::now() < end && finds_work(worker);
  }
}

Reducer::Progress ReducerPool::advance(Worker& worker) {
  Reducer& reducer = *worker.reducer;
  if (!std::exchange(worker.has_begun, true))
    reducer.begin(words::Counted<PartitionTask>(new PartitionTask(set_, {&worker.partition, 1}, findings_)),
                  std::min({worker.partition->bytes * Reducer::heap_bytes_per_record_byte,
                            set_->memory_bytes() / 8 / workers_.size(), reducer_room_bytes_max}));
  const Reducer::Progress progress = reducer.run();
  if (progress != Reducer::Progress::going && !reducer.is_broken() && set_->is_large(*worker.partition))
    reducer.free_garbage();
  return progress;
}

// REQUIRES: the mutex is locked.
void ReducerPool::end_task(Worker& worker, Reducer::Progress progress) {
  const PartitionTask& task = worker.reducer->task();
  if (progress == Reducer::Progress::failed)
    leftovers_.emplace(task.place(), Leftover{set_, worker.partition, task.progress()});
  ended_bytes_ += std::exchange(worker.partition, nullptr)->bytes;
  ENSURE(ended_bytes_ <= taken_bytes_ && taken_bytes_ <= total_bytes_);
  worker.has_begun = false;
  if (worker.reducer->is_broken()) worker.reducer.reset();
}

}  // namespace m31::dataflow
