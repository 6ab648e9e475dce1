#include "runtime/execution/liveness/closed_channels.h"

#include <algorithm>
#include <ranges>
#include <unordered_set>

namespace m31::runtime {

namespace {

// Returns whether each sender is held by the root or by a fibril that waits for this channel, and none of them could be
// woken by another arm of a `select` instead.
bool is_held_by_its_receivers(const BlockedFibrils& blocked, EndKey sender) {
  return std::ranges::all_of(blocked.holders_of(sender), [&](const BlockedFibril* holder) {
    const bool receives = std::ranges::count(holder->waits, sender, &BlockedFibril::Wait::needed) > 0;
    return receives ? holder->waits.size() == 1 : holder->is_root;
  });
}

bool is_held_by_waiting_program(const BlockedFibrils& blocked, EndKey sender) {
  std::unordered_set<const BlockedFibril*> program;
  std::vector<const BlockedFibril*> to_visit;
  const auto add = [&](const BlockedFibril* fibril) {
    if (fibril && program.insert(fibril).second) to_visit.push_back(fibril);
  };
  add(blocked.root());
  std::ranges::for_each(blocked.waiters_for(sender), add);
  while (!to_visit.empty()) {
    const BlockedFibril& fibril = *to_visit.back();
    to_visit.pop_back();
    add(blocked.with_id(fibril.parent));
    if (fibril.result) std::ranges::for_each(blocked.waiters_for(*fibril.result), add);
  }
  return std::ranges::all_of(blocked.holders_of(sender),
                             [&](const BlockedFibril* holder) { return program.contains(holder); });
}

}  // namespace

std::vector<ChannelToEnd> channels_to_end(const BlockedFibrils& blocked) {
  std::vector<BlockedFibril::Wait> closed, chosen;
  std::unordered_set<EndKey> seen;
  for (const BlockedFibril* fibril : blocked.involved())
    for (const BlockedFibril::Wait& wait : fibril->waits)
      if (!wait.sends && wait.has_closed_sender && seen.insert(wait.needed).second) closed.push_back(wait);
  for (const BlockedFibril::Wait& wait : closed)
    if (is_held_by_its_receivers(blocked, wait.needed)) chosen.push_back(wait);
  // The other holders might send once they are woken, so only the channel that is farthest upstream ends.
  for (const BlockedFibril::Wait& wait : std::views::reverse(closed))
    if (chosen.empty() && is_held_by_waiting_program(blocked, wait.needed)) chosen.push_back(wait);

  std::unordered_map<EndKey, std::int64_t> handles;
  for (const BlockedFibril* fibril : blocked.involved())
    for (const EndKey end : fibril->holds) ++handles[end];
  std::vector<ChannelToEnd> channels;
  channels.reserve(chosen.size());
  for (const BlockedFibril::Wait& wait : chosen) channels.push_back({wait.channel, handles[wait.needed]});
  return channels;
}

}  // namespace m31::runtime
