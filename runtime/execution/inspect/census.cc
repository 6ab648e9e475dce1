#include "runtime/execution/inspect/census.h"

namespace m31::runtime {

Census::Census(Scope scope) : scope_(std::move(scope)) {
  unsettled_.set();
  for (std::size_t counter = 0; counter < marks_.size(); ++counter)
    marks_[counter] = scope_.session->moves.mark(counter);
}

std::vector<FibrilRecord*> Census::new_fibrils_of(Processor& processor) {
  std::vector<FibrilRecord*> found;
  for (FibrilRecord* fibril = processor.first_of(*scope_.session); fibril; fibril = fibril->next) {
    if (!unsettled_[fibril->id % FibrilMoves::counters] || !scope_.holds(*fibril)) continue;
    const std::lock_guard lock(mutex_);
    if (seen_.insert(fibril->id).second) found.push_back(fibril);
  }
  return found;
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
