#include "kernel/dataflow/splits/holder_queues.h"

#include <algorithm>
#include <utility>

namespace m31::dataflow {

void HolderQueues::remove_mapper(vm::HolderId holder, MapperId id) {
  set_idle(holder, id, false);
  --queues_[holder].mapper_count;
}

void HolderQueues::set_idle(vm::HolderId holder, MapperId id, bool is_idle) {
  if (is_idle)
    queues_[holder].idle.insert(id);
  else
    queues_[holder].idle.erase(id);
}

bool HolderQueues::has_mapper(const vm::HolderSet& holders) const {
  return std::ranges::any_of(holders, [this](vm::HolderId holder) {
    const auto found = queues_.find(holder);
    return found != queues_.end() && found->second.mapper_count > 0;
  });
}

void HolderQueues::remove(Ticket ticket, const vm::HolderSet& holders) {
  for (const vm::HolderId holder : holders) queues_[holder].waiting.erase(ticket);
}

// If two holders could take the split, the one with less other work gets it.
auto HolderQueues::first_match() const -> std::optional<Match> {
  const auto rank = [](const Queue& queue) { return std::pair(*queue.waiting.begin(), queue.waiting.size()); };
  const Queue* best = nullptr;
  for (const auto& [holder, queue] : queues_)
    if (!queue.idle.empty() && !queue.waiting.empty() && (!best || rank(queue) < rank(*best))) best = &queue;
  if (!best) return std::nullopt;
  return Match{*best->idle.begin(), *best->waiting.begin()};
}

}  // namespace m31::dataflow
