// Slice: the agents to which the fibrils of a sandbox are limited. It reserves nothing, so slices may overlap.
//
// Thread: one that holds the constellation's mutex.
#pragma once

#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "runtime/cluster/offload/node_choice.h"

namespace m31::runtime {

class Slice {
 public:
  // The nodes are a number of agents, or names and labels. `outer` is the slice around it, or null.
  using Nodes = std::variant<std::size_t, std::vector<std::string>>;
  Slice(std::shared_ptr<Slice> outer, Nodes nodes) : outer_(std::move(outer)), nodes_(std::move(nodes)) {}

  // Removes the nodes that are outside it. If it is a number of agents, it first replaces those that no longer work.
  // REQUIRES: `nodes` are all agents of the constellation.
  void keep_members(NodeViews& nodes);
  // Returns whether it, or a slice around it, has the node by a name or a label.
  bool asks_for(const NodeView& node) const;
  const Nodes& nodes() const { return nodes_; }

 private:
  void fill(const NodeViews& nodes, std::size_t count);
  bool names(const NodeView& node) const;

  const std::shared_ptr<Slice> outer_;
  const Nodes nodes_;
  std::vector<WorkerId> counted_;
};

}  // namespace m31::runtime
