#include "runtime/isolation/recording/activity.h"

#include <algorithm>
#include <new>

namespace m31::runtime {
namespace {

constexpr std::uint64_t joined_gap_ns = 5'000'000, joined_length_ns = 250'000'000;

}  // namespace

void Activity::add(std::string_view node, std::deque<Stretch> Lanes::*lane, const Stretch& stretch) try {
  const std::lock_guard lock(mutex_);
  auto known = nodes_.find(node);
  if (known == nodes_.end()) known = nodes_.emplace(node, Lanes()).first;
  std::deque<Stretch>& all = known->second.*lane;
  while (!all.empty() && all.front().end_ns + kept_ns < stretch.end_ns) all.pop_front();
  // Stretches arrive in about the order of their ends. One covers ends that are close together, so that rates are
  // exact.
  if (all.empty() || stretch.begin_ns > all.back().end_ns + joined_gap_ns ||
      stretch.end_ns / joined_length_ns > all.back().end_ns / joined_length_ns)
    return all.push_back(stretch);
  Stretch& last = all.back();
  last = {std::min(last.begin_ns, stretch.begin_ns), std::max(last.end_ns, stretch.end_ns), last.count + stretch.count,
          last.elapsed_ns + stretch.elapsed_ns, last.busy_ns + stretch.busy_ns};
} catch (const std::bad_alloc&) {
  return;  // A gap in the timeline must not stop the scheduler.
}

Activity::ByNode Activity::recent() const {
  const std::lock_guard lock(mutex_);
  return nodes_;
}

void BusyTime::report(Activity& activity) const {
  // A shorter stretch would not be visible.
  if (end_ns_ > begin_ns_ + gap_ns_max) activity.add_turn("here", {begin_ns_, end_ns_});
}

}  // namespace m31::runtime
