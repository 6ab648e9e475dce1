#include "kernel/words/flows/flow_plan.h"

#include <algorithm>

namespace m31::words {
namespace {

constexpr std::uint64_t alone_ns = 5'000'000;
constexpr double usual_split_ns = 20e6;
// One thread reads all the text. A flow that gets its text and is done with it at this rate cannot gain.
constexpr double reading_ns_per_byte = 0.4;
constexpr std::size_t split_bytes_min = 64, split_bytes_max = std::size_t{4} << 20;
constexpr std::size_t window_bytes_max = std::size_t{24} << 20;
constexpr std::size_t first_portion_bytes = 4096, plenty_bytes = std::size_t{256} << 10, files_per_split_max = 256;
constexpr unsigned commits_before_judging = 6, failures_max = 4;
// Forced splits double in size after so many, so that tests with large inputs still end.
constexpr std::uint64_t forced_steps_per_size = 256;

double moving_mean(double mean, double value) { return mean == 0 ? value : (3 * mean + value) / 4; }

}  // namespace

void FlowPlan::owner_read(std::size_t bytes, std::uint64_t ns) {
  bytes_ += bytes;
  work_ns_ += ns;
  own_bytes_ += bytes;
  own_ns_ += ns;
  ++steps_;
  if (commits_ == 0 && own_bytes_ > 0) ns_per_byte_ = static_cast<double>(own_ns_) / static_cast<double>(own_bytes_);
}

void FlowPlan::committed(const Work& work) {
  const auto read_ns = static_cast<double>(work.read_ns);
  bytes_ += work.bytes;
  work_ns_ += work.read_ns;
  ++steps_;
  pause_bytes_ = 0;
  failures_ -= std::min(failures_, 1U);
  if (work.files > 0)
    ns_per_file_ = moving_mean(ns_per_file_, read_ns / static_cast<double>(work.files));
  else if (work.bytes > 0)
    ns_per_byte_ = moving_mean(ns_per_byte_, read_ns / static_cast<double>(work.bytes));
  if (!wants_splits()) return;  // The split was under way when the owner went alone.
  split_ns_ = std::min(usual_split_ns, split_ns_ * (commits_ < commits_before_judging ? 1 : 1.5));
  split_work_.bytes += work.bytes;
  split_work_.read_ns += work.read_ns;
  split_work_.copy_ns += work.copy_ns;
  split_work_.merge_ns += work.merge_ns;
  split_work_.elapsed_ns += work.elapsed_ns;
  if (++commits_ < commits_before_judging) return;
  if (are_parts_too_large())
    go_alone(2);
  else if (!is_quicker_with_splits())
    go_alone(gives_items_ ? 2 : 1);
}

// Merging a part and collecting its garbage take the owner about three times as long as copying it took the mapper.
// Unlike the owner's own times, this estimate does not jump with each collection of a large result.
bool FlowPlan::are_parts_too_large() const {
  return gives_items_ ? split_work_.copy_ns + split_work_.merge_ns > split_work_.read_ns / 2
                      : split_work_.copy_ns > split_work_.read_ns / 3;
}

// It judges by totals, so that a short stall late in a long flow changes nothing.
bool FlowPlan::is_quicker_with_splits() const {
  // So little overhead cannot cost much, even if no other core is free.
  if (split_work_.copy_ns + split_work_.merge_ns < split_work_.read_ns / 8) return true;
  // Collections of a large result take long, so the trial has to be long beside them. Its cost is bounded all the same.
  if (!gives_items_ && split_work_.elapsed_ns < own_ns_ / 2) return true;
  const auto rate = [](std::uint64_t ns, std::uint64_t bytes) {
    return static_cast<double>(ns) / static_cast<double>(bytes + 1);
  };
  // The owner would get slower by itself too while it gathers keys.
  return rate(split_work_.elapsed_ns, split_work_.bytes) < (gives_items_ ? 0.9 : 1.1) * rate(own_ns_, own_bytes_);
}

void FlowPlan::guess_failed() {
  if (++failures_ >= failures_max) go_alone();
}

void FlowPlan::cut_was_in_vain() {
  pause_bytes_ = forced_bytes_ > 0 ? 0 : std::clamp(2 * pause_bytes_, split_bytes_min, split_bytes_max);
  alone_until_bytes_ = std::max(alone_until_bytes_, bytes_ + pause_bytes_);
}

void FlowPlan::go_alone(unsigned times) {
  if (forced_bytes_ == 0) alone_until_bytes_ = std::max(alone_until_bytes_, (1 + times) * bytes_);
  commits_ = failures_ = 0;
  split_ns_ = first_split_ns;
  split_work_ = {};
  own_bytes_ = own_ns_ = waited_ns_ = 0;
}

bool FlowPlan::is_bound_by_reading() const {
  return static_cast<double>(own_ns_ + waited_ns_) < reading_ns_per_byte * static_cast<double>(own_bytes_);
}

bool FlowPlan::wants_splits() const {
  return forced_bytes_ > 0 || (work_ns_ >= alone_ns && bytes_ >= alone_until_bytes_ && !is_bound_by_reading());
}

bool FlowPlan::is_worth_splitting(std::size_t bytes) const {
  return forced_bytes_ > 0 || bytes >= plenty_bytes ||
         static_cast<double>(bytes) * ns_per_byte_ >= static_cast<double>(alone_ns);
}

// All copies together stay below a tenth of the work so far, in case the input ends soon after.
bool FlowPlan::affords_mapper(std::uint64_t ns) const { return forced_bytes_ > 0 || mappers_ns_ + ns <= work_ns_ / 10; }

std::size_t FlowPlan::forced_size() const {
  return forced_bytes_ << std::min<std::uint64_t>(steps_ / forced_steps_per_size, 20);
}

std::size_t FlowPlan::portion_bytes() const {
  return forced_bytes_ > 0 ? forced_size() : std::max<std::size_t>(first_portion_bytes, bytes_ / 2);
}

std::size_t FlowPlan::split_bytes() const {
  const std::size_t most = std::min(split_bytes_max, window_bytes_max / window());
  if (forced_bytes_ > 0) return std::min(forced_size(), most);
  const double wanted = ns_per_byte_ > 0 ? split_ns_ / ns_per_byte_ : static_cast<double>(most);
  return static_cast<std::size_t>(std::clamp<double>(wanted, split_bytes_min, static_cast<double>(most)));
}

std::size_t FlowPlan::files_per_split() const {
  if (forced_bytes_ > 0) return 1 + steps_ % 2;
  return ns_per_file_ > 0
             ? static_cast<std::size_t>(std::clamp<double>(split_ns_ / ns_per_file_, 1, files_per_split_max))
             : 1;
}

}  // namespace m31::words
