// The targets of assignments. A target is a place (a name, optionally followed by fields and indices), or a tuple,
// list, record or constructor of targets, which takes the assigned value apart.
#pragma once

#include <algorithm>
#include <span>

#include "kernel/syntax/ast.h"

namespace m31::syntax {

inline bool takes_apart(const Node& node) {
  if (!node.is(Kind::call))
    return node.is(Kind::tuple) || node.is(Kind::list) || node.is(Kind::record) || node.is(Kind::record_field) ||
           node.is(Kind::named_arg);
  return node.size() > 0 && node[0].is(Kind::name) && !node[0].text.empty() && node[0].text[0] >= 'A' &&
         node[0].text[0] <= 'Z';
}

// REQUIRES: takes_apart(target)
inline std::span<const Node* const> parts_of_target(const Node& target) {
  return target.kids.subspan(target.is(Kind::call) ? 1 : 0);
}

inline bool is_target(const Node& node) {
  if (takes_apart(node))
    return !parts_of_target(node).empty() &&
           std::ranges::all_of(parts_of_target(node), [](const Node* part) { return is_target(*part); });
  const Node* at = &node;
  while ((at->is(Kind::member) || at->is(Kind::index)) && at->size() > 0) at = at->kids[0];
  return at->is(Kind::name);
}

// Calls `visit` with each place that a node of kind assign or multi_assign assigns to.
template <class Visit>
void each_assigned_place(const Node& assignment, const Visit& visit) {
  const auto walk = [&](const auto& self, const Node& target) -> void {
    if (!takes_apart(target)) return void(visit(target));
    for (const Node* part : parts_of_target(target)) self(self, *part);
  };
  for (const Node* target : assignment.kids.first(assignment.size() - 1)) walk(walk, *target);
}

}  // namespace m31::syntax
