#include "runtime/cluster/offload/slice.h"

#include <algorithm>

namespace m31::runtime {

bool Slice::names(const NodeView& node) const {
  const auto* const wanted = std::get_if<std::vector<std::string>>(&nodes_);
  return wanted && std::ranges::any_of(*wanted, [&](const std::string& each) {
           return node.name == each || std::ranges::count(node.labels, each) > 0;
         });
}

bool Slice::asks_for(const NodeView& node) const { return names(node) || (outer_ && outer_->asks_for(node)); }

void Slice::fill(const NodeViews& nodes, std::size_t count) {
  NodeViews usable = nodes;
  std::erase_if(usable, [this](const NodeView& node) {
    const bool is_special = node.terms.is_dedicated || node.is_untrusted;
    return node.load.slots == 0 || node.is_this_machine || (is_special && !asks_for(node));
  });
  std::erase_if(counted_, [&](WorkerId worker) { return std::ranges::count(usable, worker, &NodeView::worker) == 0; });
  if (counted_.size() == count) return;
  std::ranges::stable_sort(usable, [](const NodeView& a, const NodeView& b) {
    return a.load.turns * b.load.cores < b.load.turns * a.load.cores;
  });
  for (const NodeView& node : usable)
    if (counted_.size() < count && std::ranges::count(counted_, node.worker) == 0) counted_.push_back(node.worker);
}

void Slice::keep_members(NodeViews& nodes) {
  if (outer_) outer_->keep_members(nodes);
  if (const auto* const count = std::get_if<std::size_t>(&nodes_)) fill(nodes, *count);
  std::erase_if(
      nodes, [this](const NodeView& node) { return !names(node) && std::ranges::count(counted_, node.worker) == 0; });
}

}  // namespace m31::runtime
