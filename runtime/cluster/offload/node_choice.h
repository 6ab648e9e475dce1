// The choice of nodes: which agents may take a fibril's next turn. Pure.
//
// An anchor, a slice and `on` are binding. The wishes and then the plan of a policy each narrow what is left,
// unless nothing would remain. Placement (placement.h) picks one of the chosen agents.
#pragma once

#include <compare>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "runtime/cluster/offload/dispatcher.h"

namespace m31::runtime {

class Slice;

inline constexpr std::string_view own_node_name = "here";

// An agent as the choice sees it. The views are valid while the constellation's mutex is held.
struct NodeView {
  WorkerId worker = 0;
  std::string_view name;
  std::span<const std::string> labels;
  WorkerLoad load;
  TurnTerms terms;
  bool is_untrusted = false, is_this_machine = false;
};
using NodeViews = std::vector<NodeView>;

// Returns the node with this name if there is one, and otherwise those with this label.
NodeViews nodes_called(const NodeViews& nodes, std::string_view name_or_label);

// All that narrows the choice for one fibril. Nodes are given by name or label, and an empty field has no effect.
struct Steering {
  std::string anchor;
  std::shared_ptr<Slice> slice;
  std::string on;
  std::uint64_t memory_bytes = 0;
  std::vector<std::string> near, plan;
  bool is_migrated = false;  // `on` comes from sys.migrate, and is only a wish.
  bool is_harmless = false;  // The fibril may run on untrusted agents (kernel/vm/verify.h).

  bool has_wishes() const { return !anchor.empty() || !on.empty() || memory_bytes > 0 || !near.empty(); }
  bool stays_here() const { return (anchor.empty() ? on : anchor) == own_node_name; }
  auto operator<=>(const Steering&) const = default;
};

struct NodeChoice {
  enum class Rule : std::uint8_t {
    stays,       // None of the agents can take it.
    if_it_pays,  // The option --place and the costs decide whether it leaves.
    leaves,      // It waits for a slot, as long as one of the agents works.
    anchored,    // It waits for a slot even while none of them works.
  };
  Rule rule = Rule::if_it_pays;
  std::vector<WorkerId> among;  // If this is empty and the rule is `if_it_pays`, all agents may take the turn.
  std::string warning;          // It explains a wish that cannot be met.

  bool must_leave() const { return rule >= Rule::leaves; }
};

NodeChoice choose_nodes(NodeViews nodes, const Steering& steering);

}  // namespace m31::runtime
