#include "runtime/cluster/offload/node_choice.h"

#include <algorithm>
#include <iterator>
#include <optional>

#include "runtime/cluster/offload/slice.h"

namespace m31::runtime {
namespace {

using Rule = NodeChoice::Rule;

template <class Keeps>
NodeViews nodes_where(const NodeViews& nodes, Keeps keeps) {
  NodeViews kept;
  std::ranges::copy_if(nodes, std::back_inserter(kept), keeps);
  return kept;
}

NodeViews nodes_among(const NodeViews& nodes, const std::vector<std::string>& wanted) {
  return nodes_where(nodes, [&](const NodeView& node) {
    return std::ranges::any_of(wanted, [&](const std::string& each) {
      return node.name == each || std::ranges::count(node.labels, each) > 0;
    });
  });
}

std::vector<WorkerId> workers_of(const NodeViews& nodes) {
  std::vector<WorkerId> workers;
  for (const NodeView& node : nodes)
    if (node.load.slots > 0) workers.push_back(node.worker);
  return workers;
}

bool may_take(const NodeView& node, const Steering& steering) { return !node.is_untrusted || steering.is_harmless; }

std::string refusal_of_untrusted(const std::string& node) {
  return "`" + node + "` is untrusted, and only runs fibrils that do nothing but compute and use channels";
}

NodeChoice choose_for_anchor(const NodeViews& nodes, const Steering& steering) {
  const NodeViews called = nodes_called(nodes, steering.anchor);
  const NodeViews allowed = nodes_where(called, [&](const NodeView& node) { return may_take(node, steering); });
  if (allowed.empty() && !called.empty()) return {Rule::stays, {}, refusal_of_untrusted(steering.anchor)};
  return {Rule::anchored, workers_of(allowed), {}};
}

// Returns nothing unless `on` binds the fibril to nodes that cannot take it now. A slice without them overrides it.
std::optional<NodeChoice> choose_for_unmet_on(const NodeViews& nodes, const Steering& steering) {
  if (steering.on.empty() || steering.is_migrated) return std::nullopt;
  const NodeViews called = nodes_called(nodes, steering.on);
  if (steering.slice && called.empty()) return std::nullopt;
  const NodeViews allowed = nodes_where(called, [&](const NodeView& node) { return may_take(node, steering); });
  if (!workers_of(allowed).empty()) return std::nullopt;
  if (allowed.empty() && !called.empty()) return NodeChoice{Rule::stays, {}, refusal_of_untrusted(steering.on)};
  return NodeChoice{
      Rule::anchored,
      {},
      "no node with the name or label `" + steering.on + "` is accepting work, so its fibrils wait: see `sys.nodes()`"};
}

class Narrowing {
 public:
  Narrowing(const NodeViews& nodes, const Steering& steering) : steering_(steering) {
    const auto works = [&](const NodeView& node) { return node.load.slots > 0 && may_take(node, steering); };
    nodes_ = nodes_where(nodes, [&](const NodeView& node) {
      return works(node) && (!node.terms.is_dedicated || (steering.slice && steering.slice->asks_for(node)));
    });
    if (steering.on.empty()) return;
    const NodeViews called = nodes_called(nodes, steering.on);
    if (narrow_to(nodes_where(called, works))) return;
    warning_ = workers_of(called).empty() ? "no node with the name or label `" + steering.on +
                                                "` is accepting work, so its fibrils run elsewhere: see `sys.nodes()`"
                                          : refusal_of_untrusted(steering.on);
  }

  NodeChoice choice() {
    if (!follow_wishes() || !follow_plan()) return {Rule::stays, {}, warning_};
    return {nodes_.empty() ? Rule::stays : rule_, workers_of(nodes_), warning_};
  }

 private:
  bool narrow_to(NodeViews some) {
    if (some.empty()) return false;
    nodes_ = std::move(some);
    rule_ = Rule::leaves;
    return true;
  }

  // Both return false if the fibril is to stay.
  bool follow_wishes() {
    const auto has_memory = [this](const NodeView& node) { return node.terms.memory_bytes >= steering_.memory_bytes; };
    if (steering_.memory_bytes > 0 && !narrow_to(nodes_where(nodes_, has_memory)) && warning_.empty())
      warning_ = "none of the agents that may run the fibril has " +
                 std::to_string(steering_.memory_bytes / 1'000'000) +
                 " MB for a turn, so the wish `memory` is ignored: raise `m31d --memory`, or lower its `--cores`";
    if (steering_.near.empty()) return true;
    if (std::ranges::count(steering_.near, own_node_name) > 0) return rule_ == Rule::leaves;
    if (!narrow_to(nodes_among(nodes_, steering_.near)) && warning_.empty())
      warning_ = "none of the nodes that the wish `near` stands for is accepting work: see `sys.nodes()`";
    return true;
  }

  bool follow_plan() {
    NodeViews planned = nodes_among(nodes_, steering_.plan);
    if (rule_ == Rule::leaves || std::ranges::count(steering_.plan, own_node_name) == 0) {
      narrow_to(std::move(planned));
      return true;
    }
    nodes_ = std::move(planned);
    return !nodes_.empty();
  }

  const Steering& steering_;
  NodeViews nodes_;
  Rule rule_ = Rule::if_it_pays;
  std::string warning_;
};

}  // namespace

NodeViews nodes_called(const NodeViews& nodes, std::string_view name_or_label) {
  const NodeViews named = nodes_where(nodes, [&](const NodeView& node) { return node.name == name_or_label; });
  return named.empty() ? nodes_among(nodes, {std::string(name_or_label)}) : named;
}

NodeChoice choose_nodes(NodeViews nodes, const Steering& steering) {
  if (steering.stays_here()) return {Rule::stays, {}, {}};
  if (steering.slice) steering.slice->keep_members(nodes);
  if (!steering.anchor.empty()) return choose_for_anchor(nodes, steering);
  if (auto choice = choose_for_unmet_on(nodes, steering)) return std::move(*choice);
  return Narrowing(nodes, steering).choice();
}

}  // namespace m31::runtime
