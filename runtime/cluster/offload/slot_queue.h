// SlotQueue: the turns that wait for a slot. The earliest deadline is served first, and otherwise the earliest request.
// A turn whose agents are all busy does not hold up those that can go elsewhere. Pure.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "runtime/cluster/offload/node_choice.h"

namespace m31::runtime {

struct SlotRequest {
  SessionId session = 0;
  TurnCost cost;
  std::uint64_t deadline_ns = UINT64_MAX;
  NodeChoice::Rule rule = NodeChoice::Rule::if_it_pays;  // This is what the choice was when the request was made.
  // It gets no slot if the choice has another rule by now, so that the fibril decides again.
  std::function<void(std::optional<Reservation>)> granted;
};

class SlotQueue {
 public:
  using Choose = std::function<NodeChoice(const Steering&)>;

  void add(const Steering& steering, SlotRequest request);
  void serve(Dispatcher& dispatcher, const Choose& choose);
  void release(SessionId session);  // Its requests are answered without a slot.
  void forget(SessionId session);   // Its requests are never answered.

 private:
  using Requests = std::map<std::pair<std::uint64_t, std::uint64_t>, SlotRequest>;  // by deadline and number

  std::map<std::pair<Steering, NodeChoice::Rule>, Requests> groups_;
  std::uint64_t last_number_ = 0;
};

}  // namespace m31::runtime
