#include "kernel/dataflow/sorting/external_sort.h"

#include <algorithm>
#include <deque>
#include <mutex>
#include <utility>

#include "kernel/dataflow/sorting/run_merge.h"

namespace m31::dataflow {
namespace {

constexpr unsigned sort_jobs_max = 8;
// A larger run would take a job too long, and would not be sorted within the processor's caches.
constexpr std::size_t run_bytes_max = std::size_t{16} << 20;
// The first runs are smaller, so that a short sort keeps all cores busy and needs little memory beside its items.
constexpr std::size_t first_run_bytes = std::size_t{4} << 20;
constexpr std::size_t run_block_bytes_min = 256, run_block_bytes_max = std::size_t{256} << 10, blocks_in_memory = 1024;
constexpr std::size_t merged_blocks_ahead = 8, merge_steps_per_job = 8;

}  // namespace

struct ExternalSort::Work final : ScratchJobs {
  Work(std::shared_ptr<vm::Scratch> lent, SortOrder order, bool is_numbered)
      : ScratchJobs(std::move(lent), "sort"),
        order(order),
        is_numbered(is_numbered),
        memory_bytes(scratch->memory_bytes()),
        block_bytes(std::clamp(memory_bytes / blocks_in_memory, run_block_bytes_min, run_block_bytes_max)) {}

  void start_due_jobs() override {
    if (is_merging && !is_merged && job_count() == 0 && merged.size() <= merged_blocks_ahead / 2)
      submit([this] { merge_some(); });
  }

  void merge_some() {
    if (!merge)
      merge.emplace(std::vector(std::make_move_iterator(runs.begin()), std::make_move_iterator(runs.end())), order,
                    *scratch, RunMerge::Sizes{block_bytes, memory_bytes / 2});
    RunMerge& running = *merge;
    for (std::size_t i = 0; i < merge_steps_per_job && !is_merged; ++i) {
      std::optional<std::string> block = running.step();
      if (!block) continue;
      std::unique_lock lock(mutex);
      is_merged = block->empty();
      merged.push_back(std::move(*block));
      unlock_and_wake(lock);
    }
  }

  const SortOrder order;
  const bool is_numbered;
  const std::size_t memory_bytes, block_bytes;
  std::deque<SortedRun> runs;  // The fibril appends them, and each one belongs to its job.
  std::optional<RunMerge> merge;

  // The mutex guards the rest.
  bool is_merging = false, is_merged = false;
  std::deque<std::string> merged;
};

// The runs that are being made take the other half of the memory, at up to one and a half times their size.
ExternalSort::ExternalSort(std::shared_ptr<vm::Scratch> scratch, SortOrder order, bool is_numbered)
    : work_(std::make_shared<Work>(std::move(scratch), order, is_numbered)),
      jobs_max_(std::clamp(work_->scratch->thread_count(), 1U, sort_jobs_max)),
      run_bytes_(std::min(work_->memory_bytes / 3 / (jobs_max_ + 1), run_bytes_max)) {}

ExternalSort::~ExternalSort() { work_->abandon(); }

vm::NativeStatus ExternalSort::make_room(vm::NativeCall& call) {
  const std::lock_guard lock(work_->mutex);
  if (work_->has_failed()) return work_->raise(call);
  work_->scratch->charge_memory(held_bytes_ + open_weight() + work_->job_count() * run_bytes_);
  if (open_weight() < std::min(run_bytes_, std::max<std::size_t>(first_run_bytes, added_bytes_ / 8)))
    return vm::NativeStatus::done;
  if (work_->job_count() >= jobs_max_) return work_->wait(call);
  start_run();
  return vm::NativeStatus::done;
}

void ExternalSort::add(data::Text block, std::size_t count) {
  open_bytes_ += block.view().size();
  added_bytes_ += block.view().size() + (work_->is_numbered ? count * position_bytes : 0);
  open_count_ += count;
  open_blocks_.push_back(std::move(block));
}

// REQUIRES: the mutex is locked.
void ExternalSort::start_run() {
  const std::size_t bytes = open_bytes_ + (work_->is_numbered ? open_count_ * position_bytes : 0);
  const bool stays = held_bytes_ + bytes <= work_->memory_bytes / 2;
  held_bytes_ += stays ? bytes : 0;
  SortedRun& run = work_->runs.emplace_back(stays ? nullptr : work_->scratch.get(), work_->block_bytes);
  const std::uint32_t first = std::exchange(earlier_blocks_, earlier_blocks_ + open_blocks_.size());
  open_bytes_ = 0;
  work_->submit([&run, blocks = std::exchange(open_blocks_, {}), count = std::exchange(open_count_, 0), first,
                 &work = *work_]() mutable {
    sort_into(run, {blocks, count, first}, work.order, work.is_numbered);
    blocks.clear();
  });
}

// REQUIRES: the mutex is locked.
void ExternalSort::end_input() {
  if (open_count_ > 0) start_run();
  work_->is_merging = true;
  const std::size_t buffers = (work_->runs.size() + 2 * merged_blocks_ahead) * work_->block_bytes;
  work_->scratch->charge_memory(held_bytes_ + std::min(buffers, work_->memory_bytes / 2));
}

vm::NativeStatus ExternalSort::next(vm::NativeCall& call, std::string& block) {
  std::unique_lock lock(work_->mutex);
  if (!std::exchange(has_input_ended_, true)) end_input();
  if (work_->has_failed()) return work_->raise(call);
  const bool has_block = !work_->merged.empty() || work_->is_merged;
  block.clear();
  if (!work_->merged.empty()) {
    block = std::move(work_->merged.front());
    work_->merged.pop_front();
  }
  work_->start_due_jobs();
  const vm::NativeStatus status = has_block ? vm::NativeStatus::done : work_->wait(call);
  lock.unlock();
  given_bytes_ = has_block && block.empty() ? added_bytes_ : std::min(given_bytes_ + block.size(), added_bytes_);
  work_->scratch->show_progress(call.fibril, "sorting", given_bytes_, added_bytes_);
  return status;
}

}  // namespace m31::dataflow
