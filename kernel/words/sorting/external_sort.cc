#include "kernel/words/sorting/external_sort.h"

#include <algorithm>
#include <atomic>
#include <deque>
#include <mutex>
#include <new>
#include <utility>

#include "kernel/words/sorting/run_merge.h"

namespace m31::words {
namespace {

constexpr unsigned sort_jobs_max = 8;
// A larger run would take a job too long, and would not be sorted within the processor's caches.
constexpr std::size_t run_bytes_max = std::size_t{16} << 20;
constexpr std::size_t run_block_bytes_min = 256, run_block_bytes_max = std::size_t{256} << 10, blocks_in_memory = 1024;
constexpr std::size_t merged_blocks_ahead = 8, merge_steps_per_job = 8;

}  // namespace

// This is what the fibril shares with its jobs.
struct ExternalSort::Work : std::enable_shared_from_this<Work> {
  Work(std::shared_ptr<vm::Scratch> lent, SortOrder order, bool is_numbered)
      : scratch(std::move(lent)),
        order(order),
        is_numbered(is_numbered),
        memory_bytes(scratch->memory_bytes()),
        block_bytes(std::clamp(memory_bytes / blocks_in_memory, run_block_bytes_min, run_block_bytes_max)) {}

  // Runs `body` on a thread of the host, and then wakes the fibril. REQUIRES: the mutex is locked.
  template <class Body>
  void submit(Body body) {
    scratch->submit([self = shared_from_this(), body = std::move(body)]() mutable {
      std::string why;
      ErrorKind kind = ErrorKind::io_error;
      try {
        if (!self->is_abandoned) body(*self);
      } catch (const ScratchFailure& failure) {
        why = failure.message;
      } catch (const std::bad_alloc&) {
        why = "sort: there is not enough memory";
        kind = ErrorKind::limit_exceeded;
      }
      std::unique_lock lock(self->mutex);
      if (self->fault.empty()) {
        self->fault = std::move(why);
        self->fault_kind = kind;
      }
      --self->jobs;
      self->merge_on();
      self->wake_fibril(lock);
    });
    ++jobs;
  }

  void wake_fibril(std::unique_lock<std::mutex>& lock) {
    const std::function<void()> now = std::exchange(wake, nullptr);
    lock.unlock();
    if (now) now();
  }

  // Starts a job of the merge if one is due. REQUIRES: the mutex is locked.
  void merge_on() {
    if (!is_merging || is_merged || jobs > 0 || !fault.empty() || is_abandoned) return;
    if (merged.size() <= merged_blocks_ahead / 2) submit([](Work& work) { work.merge_some(); });
  }

  void merge_some() {
    if (!merge)
      merge.emplace(std::vector(std::make_move_iterator(runs.begin()), std::make_move_iterator(runs.end())), order,
                    *scratch, RunMerge::Sizes{block_bytes, memory_bytes / 2});
    for (std::size_t i = 0; i < merge_steps_per_job && !is_merged; ++i) {
      std::optional<std::string> block = merge->step();
      if (!block) continue;
      std::unique_lock lock(mutex);
      is_merged = block->empty();
      merged.push_back(std::move(*block));
      wake_fibril(lock);
    }
  }

  const std::shared_ptr<vm::Scratch> scratch;
  const SortOrder order;
  const bool is_numbered;
  const std::size_t memory_bytes, block_bytes;
  std::atomic<bool> is_abandoned{false};
  std::deque<SortedRun> runs;  // The fibril appends them, and each one belongs to its job.
  std::optional<RunMerge> merge;

  std::mutex mutex;  // It guards the rest.
  unsigned jobs = 0;
  bool is_merging = false, is_merged = false;
  std::deque<std::string> merged;
  std::function<void()> wake;
  std::string fault;
  ErrorKind fault_kind = ErrorKind::io_error;
};

// The runs that are being made take the other half of the memory, at up to one and a half times their size.
ExternalSort::ExternalSort(std::shared_ptr<vm::Scratch> scratch, SortOrder order, bool is_numbered)
    : work_(std::make_shared<Work>(std::move(scratch), order, is_numbered)),
      jobs_max_(std::clamp(work_->scratch->thread_count(), 1U, sort_jobs_max)),
      run_bytes_(std::min(work_->memory_bytes / 3 / (jobs_max_ + 1), run_bytes_max)) {}

ExternalSort::~ExternalSort() { work_->is_abandoned = true; }

vm::SourceFailure ExternalSort::failure() const { return {work_->fault, work_->fault_kind}; }

auto ExternalSort::make_room(vm::Fibril& fibril) -> Step {
  const std::lock_guard lock(work_->mutex);
  if (!work_->fault.empty()) return Step::failed;
  work_->scratch->charge_memory(held_bytes_ + open_weight() + work_->jobs * run_bytes_);
  if (open_weight() < run_bytes_) return Step::ready;
  if (work_->jobs < jobs_max_) {
    start_run();
    return Step::ready;
  }
  work_->wake = work_->scratch->wake_of(fibril);
  return Step::wait;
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
  work_->submit([&run, blocks = std::exchange(open_blocks_, {}), count = std::exchange(open_count_, 0),
                 first](Work& work) mutable {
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

auto ExternalSort::next(vm::Fibril& fibril, std::string& block) -> Step {
  std::unique_lock lock(work_->mutex);
  if (!std::exchange(has_input_ended_, true)) end_input();
  if (!work_->fault.empty()) return Step::failed;
  const bool has_block = !work_->merged.empty() || work_->is_merged;
  block.clear();
  if (!work_->merged.empty()) {
    block = std::move(work_->merged.front());
    work_->merged.pop_front();
  }
  work_->merge_on();
  if (!has_block) work_->wake = work_->scratch->wake_of(fibril);
  lock.unlock();
  given_bytes_ = has_block && block.empty() ? added_bytes_ : std::min(given_bytes_ + block.size(), added_bytes_);
  work_->scratch->show_progress(fibril, given_bytes_, added_bytes_);
  return has_block ? Step::ready : Step::wait;
}

}  // namespace m31::words
