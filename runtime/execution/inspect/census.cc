#include "runtime/execution/inspect/census.h"

#include <limits>

#include "runtime/execution/scheduler/scheduler.h"

namespace m31::runtime {

Census::Census(Scope scope) : scope_(std::move(scope)) {
  unsettled_.set();
  for (std::size_t counter = 0; counter < marks_.size(); ++counter)
    seen_[counter].first_mark = marks_[counter] = scope_.session->moves.mark(counter);
  Scheduler& scheduler = scope_.session->home->scheduler();
  for (std::uint16_t index = 0; index < scheduler.processor_count(); ++index)
    progress_[index].adoptions = scheduler.processor(index).adoptions();
}

std::vector<FibrilRecord*> Census::new_fibrils_of(Processor& processor) {
  std::vector<FibrilRecord*> found;
  Part part = begin_part(processor);
  for (FibrilRecord* fibril = processor.first_of(*scope_.session); fibril && part.left > 0; fibril = fibril->next)
    if (take(*fibril, part)) found.push_back(fibril);
  return found;
}

Census::Part Census::begin_part(const Processor& processor) {
  const Progress before = std::exchange(progress_[processor.index()], {processor.adoptions(), true});
  const std::uint64_t recent = processor.adoptions() - before.adoptions;
  return {.left = before.has_begun ? recent : std::numeric_limits<std::uint64_t>::max(), .recent = recent};
}

bool Census::take(const FibrilRecord& fibril, Part& part) {
  const bool is_recent = part.recent > 0;
  part.recent -= is_recent;
  --part.left;
  const std::size_t counter = fibril.id % FibrilMoves::counters;
  if (!unsettled_[counter] || !scope_.holds(fibril)) return false;
  Seen& seen = seen_[counter];
  const std::lock_guard lock(seen.mutex);
  if (!is_recent || !scope_.session->moves.has_moved(counter, seen.first_mark)) {
    seen.unindexed.push_back(fibril.id);
    return true;
  }
  seen.indexed.insert(seen.unindexed.begin(), seen.unindexed.end());
  seen.unindexed.clear();
  return seen.indexed.insert(fibril.id).second;
}

bool Census::needs_another_round() {
  const FibrilMoves& moves = scope_.session->moves;
  bool has_arrivals = false;
  for (std::size_t counter = 0; counter < marks_.size(); ++counter) {
    if (!unsettled_[counter]) continue;
    const std::uint32_t before = std::exchange(marks_[counter], moves.mark(counter));
    unsettled_[counter] = moves.has_moved(counter, before);
    has_arrivals |= marks_[counter] != before;
  }
  // Other rounds only wait for a fibril that is certain to arrive, and many of them can pass before it does.
  if (has_arrivals) ++rounds_with_arrivals_;
  return unsettled_.any() && rounds_with_arrivals_ < arrivals_max;
}

}  // namespace m31::runtime
