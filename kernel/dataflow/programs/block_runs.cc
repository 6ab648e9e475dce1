#include "kernel/dataflow/programs/block_runs.h"

#include <utility>

namespace m31::dataflow {
namespace {

// These bound the memory of the blocks behind a slow one.
constexpr std::size_t runs_per_copy_max = 8, waiting_output_bytes_max = std::size_t{64} << 20;
// A quicker program is done with a block before the network is.
constexpr std::uint64_t sent_ns_per_byte_min = 16;
// The host ends a process that has been idle a little longer, and a block that crossed that would count as lost.
constexpr std::chrono::milliseconds usable_idle_time{1500};

}  // namespace

void BlockRuns::use_agents(std::shared_ptr<vm::MapperProxies> agents, std::string job) {
  agents_ = std::move(agents);
  agents_->require_logins();
  job_ = std::move(job);
}

bool BlockRuns::has_room() {
  const Lock lock(mutex_);
  const std::size_t places = copies_ + idle_.size() + busy_.size();
  return !has_failed_ && runs_.size() - started_ < places && runs_.size() < runs_per_copy_max * places;
}

bool BlockRuns::empty() {
  const Lock lock(mutex_);
  return runs_.empty();
}

void BlockRuns::add(words::Piece block) {
  Lock lock(mutex_);
  runs_.push_back({std::move(block)});
  settle(lock);
}

std::optional<BlockRuns::Run> BlockRuns::take() {
  Lock lock(mutex_);
  if (runs_.empty() || !runs_.front().is_done) return std::nullopt;
  Run first = std::move(runs_.front());
  runs_.pop_front();
  --started_;
  output_bytes_ -= first.result.output.view().size();
  settle(lock);
  return first;
}

void BlockRuns::on_change(std::function<void()> wake) {
  Lock lock(mutex_);
  wake_ = std::move(wake);
  settle(lock);
}

void BlockRuns::stop() {
  const Lock lock(mutex_);
  is_stopped_ = true;
  wake_ = nullptr;
  agents_ = nullptr;
  if (running_here_ > 0) program_->stop(group_);
}

void BlockRuns::joined(MapperId mapper, bool) {
  Lock lock(mutex_);
  idle_[mapper] = Clock::now();
  has_news_ = true;
  settle(lock);
}

bool BlockRuns::answered(MapperId mapper, std::optional<std::string> outcome) {
  std::optional<BlockProgram::Result> result = outcome ? BlockProgram::Result::decode(*outcome) : std::nullopt;
  if (!result) return lost(mapper), false;
  Lock lock(mutex_);
  const auto sent = busy_.extract(mapper);
  if (!sent) return false;
  const std::optional<BlockProgram::Fault> fault = result->failure;
  if (fault && program_->settings.may_run_twice) {
    if (failing_nodes_.insert(fault->node).second) sent.mapped()->fault_on_agent = fault;
    returned_.push_back(sent.mapped());
  } else {
    finish(*sent.mapped(), std::move(*result));
    idle_[mapper] = Clock::now();
  }
  settle(lock);
  return !fault;
}

void BlockRuns::lost(MapperId mapper) {
  Lock lock(mutex_);
  idle_.erase(mapper);
  if (const auto sent = busy_.extract(mapper); sent && program_->settings.may_run_twice)
    returned_.push_back(sent.mapped());
  else if (sent)
    finish(*sent.mapped(),
           {.failure = BlockProgram::Fault{"its agent was lost, and a program outside the jail is never run twice",
                                           ErrorKind::unknown}});
  settle(lock);
}

void BlockRuns::tick() {
  Lock lock(mutex_);
  settle(lock);
}

// ---- REQUIRES: the mutex is held.

bool BlockRuns::may_start_next() const {
  return !has_failed_ && started_ < runs_.size() && output_bytes_ < waiting_output_bytes_max;
}

void BlockRuns::send_to_agents() {
  if (!agents_ || !may_start_next()) return;
  if (!agents_->is_exclusive() && (running_here_ < copies_ || ns_here_ < sent_ns_per_byte_min * bytes_here_)) return;
  if (!job_.empty()) agents_->begin(std::exchange(job_, {}), weak_from_this());
  std::erase_if(idle_, [now = Clock::now()](const auto& each) { return now - each.second > usable_idle_time; });
  while (!idle_.empty() && may_start_next()) {
    const MapperId mapper = idle_.extract(idle_.begin()).key();
    const Run& run = *(busy_[mapper] = &runs_[started_++]);
    agents_->send(mapper, {.split = std::string(run.block.bytes.view()), .bytes = run.block.size()});
  }
  if (may_start_next()) agents_->want(2 * (busy_.size() + runs_.size() - started_), true);
}

BlockRuns::Run* BlockRuns::next_for_here() {
  if (is_stopped_ || running_here_ == copies_) return nullptr;
  if (!returned_.empty()) {
    Run* const run = returned_.front();
    returned_.pop_front();
    return run;
  }
  const bool is_for_agents = agents_ && agents_->is_exclusive() && (!busy_.empty() || agents_->is_starting());
  return may_start_next() && !is_for_agents ? &runs_[started_++] : nullptr;
}

void BlockRuns::start_here(Run& run, Lock& lock) {
  ++running_here_;
  lock.unlock();
  program_->start(group_, run.block.bytes,
                  [this, self = shared_from_this(), &run, began = Clock::now()](BlockProgram::Result result) {
                    Lock lock(mutex_);
                    --running_here_;
                    bytes_here_ += run.block.size();
                    ns_here_ += std::chrono::nanoseconds(Clock::now() - began).count();
                    finish(run, std::move(result));
                    settle(lock);
                  });
  lock.lock();
  if (is_stopped_) program_->stop(group_);
}

void BlockRuns::finish(Run& run, BlockProgram::Result result) {
  has_failed_ = has_failed_ || result.failure.has_value();
  output_bytes_ += result.output.view().size();
  run.block.bytes = {};
  run.result = std::move(result);
  run.is_done = has_news_ = true;
}

// Starts what may start, releases the lock, and wakes the reader if there is something to do for it.
void BlockRuns::settle(Lock& lock) {
  for (send_to_agents(); Run* const run = next_for_here(); send_to_agents()) start_here(*run, lock);
  const bool is_due = wake_ && (std::exchange(has_news_, false) || (!runs_.empty() && runs_.front().is_done));
  const std::function<void()> wake = is_due ? std::exchange(wake_, nullptr) : nullptr;
  lock.unlock();
  if (wake) wake();
}

}  // namespace m31::dataflow
