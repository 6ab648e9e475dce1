#include "runtime/shared_store/replica/block_scrubber.h"

namespace m31::runtime::replication {
namespace {

constexpr std::uint64_t steps_of_cycle = 1000;
constexpr std::size_t checks_remembered_max = 64;

}  // namespace

// A member that was down catches up on the moments that it has missed.
void BlockScrubber::tick() {
  if (is_reading_ || shelf_.all().empty()) return;
  const std::uint64_t now_ns = host_.wall_ns(), cycle_ns = tuning_.scrub_every_ns;
  if (scrubbed_ns_ == 0 || scrubbed_ns_ > now_ns) scrubbed_ns_ = now_ns;
  if (std::exchange(noted_ns_, scrubbed_ns_) != scrubbed_ns_) shelf_.folder().note_scrubbed(scrubbed_ns_);
  const std::uint64_t passed_ns = now_ns - scrubbed_ns_;
  if (passed_ns < cycle_ns / steps_of_cycle) return;
  for (const auto& [block, shelved] : shelf_.all()) {
    const std::uint64_t moment_ns = store::chunk_sum(codec::encode(block)) % cycle_ns;
    if ((moment_ns + cycle_ns - scrubbed_ns_ % cycle_ns) % cycle_ns < passed_ns) due_.insert(block);
  }
  scrubbed_ns_ = now_ns;
  read_next();
}

void BlockScrubber::read_next() {
  while (!due_.empty() && !shelf_.find(*due_.begin())) due_.erase(due_.begin());
  is_reading_ = !due_.empty();
  if (!is_reading_) return;
  shelf_.verify(due_.extract(due_.begin()).value(), [this](bool is_sound) {
    ++progress_.checked;
    progress_.damaged += !is_sound;
    read_next();
  });
}

CheckProgress BlockScrubber::check(std::uint64_t id) {
  if (!checks_.contains(id)) {
    if (checks_.size() >= checks_remembered_max) checks_.clear();
    checks_.insert(id);
    progress_ = {};
    awaited_comparison_ = 0;
    for (const auto& [block, shelved] : shelf_.all()) due_.insert(block);
    if (!is_reading_) read_next();
  }
  if (!is_reading_ && awaited_comparison_ == 0) awaited_comparison_ = keeper_.compare_now();
  progress_.is_done = awaited_comparison_ != 0 && keeper_.comparisons() >= awaited_comparison_;
  return progress_;
}

}  // namespace m31::runtime::replication
