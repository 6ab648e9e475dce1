#include "kernel/words/programs/block_runs.h"

#include <utility>

namespace m31::words {
namespace {

// These bound the memory of the blocks behind a slow one.
constexpr std::size_t runs_per_copy_max = 8, waiting_output_bytes_max = std::size_t{64} << 20;

}  // namespace

bool BlockRuns::has_room() {
  const std::lock_guard lock(mutex_);
  return !has_failed_ && runs_.size() - started_ < copies_ && runs_.size() < runs_per_copy_max * copies_;
}

bool BlockRuns::empty() {
  const std::lock_guard lock(mutex_);
  return runs_.empty();
}

void BlockRuns::add(Piece block) {
  std::unique_lock lock(mutex_);
  runs_.push_back({std::move(block)});
  settle(lock);
}

std::optional<BlockRuns::Run> BlockRuns::take() {
  std::unique_lock lock(mutex_);
  if (runs_.empty() || !runs_.front().is_done) return std::nullopt;
  Run first = std::move(runs_.front());
  runs_.pop_front();
  --started_;
  output_bytes_ -= first.result.output.view().size();
  settle(lock);
  return first;
}

void BlockRuns::on_change(std::function<void()> wake) {
  std::unique_lock lock(mutex_);
  wake_ = std::move(wake);
  settle(lock);
}

void BlockRuns::stop() {
  std::unique_lock lock(mutex_);
  is_stopped_ = true;
  wake_ = nullptr;
  if (running_ > 0) program_->stop(group_);
}

void BlockRuns::finish(Run& run, BlockProgram::Result result) {
  std::unique_lock lock(mutex_);
  --running_;
  has_failed_ = has_failed_ || result.failure.has_value();
  output_bytes_ += result.output.view().size();
  run.result = std::move(result);
  run.is_done = has_news_ = true;
  settle(lock);
}

// Starts what may start, releases the lock, and wakes the reader if there is something to do for it.
void BlockRuns::settle(std::unique_lock<std::mutex>& lock) {
  while (!has_failed_ && !is_stopped_ && started_ < runs_.size() && running_ < copies_ &&
         output_bytes_ < waiting_output_bytes_max) {
    Run& run = runs_[started_++];
    ++running_;
    lock.unlock();
    program_->start(
        group_, std::exchange(run.block.bytes, {}),
        [self = shared_from_this(), &run](BlockProgram::Result result) { self->finish(run, std::move(result)); });
    lock.lock();
    if (is_stopped_) program_->stop(group_);
  }
  const bool is_due = wake_ && (std::exchange(has_news_, false) || (!runs_.empty() && runs_.front().is_done));
  const std::function<void()> wake = is_due ? std::exchange(wake_, nullptr) : nullptr;
  lock.unlock();
  if (wake) wake();
}

}  // namespace m31::words
