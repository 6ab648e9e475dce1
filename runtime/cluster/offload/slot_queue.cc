#include "runtime/cluster/offload/slot_queue.h"

#include <algorithm>

namespace m31::runtime {

void SlotQueue::add(const Steering& steering, SlotRequest request) {
  Requests& requests = groups_[{steering, request.rule}];
  const std::pair order(request.deadline_ns, ++last_number_);
  requests.emplace(order, std::move(request));
}

void SlotQueue::serve(Dispatcher& dispatcher, const Choose& choose) {
  struct Line {
    Requests* requests;
    std::vector<WorkerId> among;
  };
  std::vector<Line> lines;
  for (auto& [group, requests] : groups_) {
    NodeChoice choice = choose(group.first);
    if (choice.rule != group.second) {
      for (const auto& [order, request] : std::exchange(requests, {})) request.granted(std::nullopt);
    } else if (!requests.empty() && (choice.rule != NodeChoice::Rule::anchored || !choice.among.empty())) {
      lines.push_back({&requests, std::move(choice.among)});
    }
  }
  while (!lines.empty()) {
    const auto line =
        std::ranges::min_element(lines, {}, [](const Line& each) { return each.requests->begin()->first; });
    const auto first = line->requests->begin();
    const auto slot = dispatcher.reserve(first->second.session, first->second.cost, line->among);
    if (slot) line->requests->extract(first).mapped().granted(slot);
    if (!slot || line->requests->empty()) lines.erase(line);
  }
  std::erase_if(groups_, [](const auto& group) { return group.second.empty(); });
}

void SlotQueue::release(SessionId session) {
  for (const auto& [group, requests] : groups_)
    for (const auto& [order, request] : requests)
      if (request.session == session) request.granted(std::nullopt);
  forget(session);
}

void SlotQueue::forget(SessionId session) {
  for (auto& [group, requests] : groups_)
    std::erase_if(requests, [session](const auto& entry) { return entry.second.session == session; });
}

}  // namespace m31::runtime
