#include "runtime/execution/channels/wait_graph.h"

namespace m31::runtime {

WaitGraph::Node& WaitGraph::add(std::uint64_t fibril, std::uint32_t slices) {
  nodes.push_back({fibril, slices, true, ends.size(), ends.size(), ends.size()});
  return nodes.back();
}

void WaitGraph::needs(EndKey end) {
  ends.push_back(end);
  nodes.back().needs_end = nodes.back().end = ends.size();
}

void WaitGraph::holds(EndKey end) {
  ends.push_back(end);
  nodes.back().end = ends.size();
}

void WaitGraph::append(const WaitGraph& other) {
  const std::size_t shift = ends.size();
  for (Node node : other.nodes) {
    node.begin += shift;
    node.needs_end += shift;
    node.end += shift;
    nodes.push_back(node);
  }
  ends.insert(ends.end(), other.ends.begin(), other.ends.end());
  for (const auto& [end, count] : other.counts) counts[end] += count;
}

std::vector<std::size_t> WaitGraph::unreachable() const {
  struct About {
    std::int64_t held = 0;               // by nodes
    std::vector<std::size_t> needed_by;
    bool is_reached = false;
  };
  std::unordered_map<EndKey, About> about;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    const Node& node = nodes[i];
    for (std::size_t e = node.begin; e < node.needs_end; ++e) about[ends[e]].needed_by.push_back(i);
    for (std::size_t e = node.needs_end; e < node.end; ++e) ++about[ends[e]].held;
  }
  std::vector<bool> is_reached(nodes.size());
  std::vector<std::size_t> to_visit;
  const auto reach_node = [&](std::size_t i) {
    if (is_reached[i]) return;
    is_reached[i] = true;
    to_visit.push_back(i);
  };
  const auto reach_end = [&](About& end) {
    if (end.is_reached) return;
    end.is_reached = true;
    for (std::size_t i : end.needed_by) reach_node(i);
  };
  for (auto& [end, each] : about) {
    const auto counted = counts.find(end);
    // None at all: who waits there is about to be told.
    if (counted == counts.end() || counted->second == 0 || counted->second != each.held) reach_end(each);
  }
  for (std::size_t i = 0; i < nodes.size(); ++i)
    if (!nodes[i].is_certain) reach_node(i);
  while (!to_visit.empty()) {
    const Node& node = nodes[to_visit.back()];
    to_visit.pop_back();
    for (std::size_t e = node.needs_end; e < node.end; ++e) reach_end(about[ends[e]]);
  }
  std::vector<std::size_t> found;
  for (std::size_t i = 0; i < nodes.size(); ++i)
    if (!is_reached[i] && nodes[i].fibril != 0) found.push_back(i);
  return found;
}

}  // namespace m31::runtime
