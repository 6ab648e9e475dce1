// Rewrites the function that receives a group, so that it reads accumulators instead of rows (group_fusion.h).
#pragma once

#include <optional>
#include <set>

#include "kernel/checker/flows/group_plan.h"
#include "kernel/checker/infer/inference.h"

namespace m31::types {

// This is a call in any of its three forms: `input.name(..)`, `input | name(..)` and `name(input, ..)`.
struct CallStep {
  const syntax::Node* node = nullptr;
  std::string_view name;
  const syntax::Node* input = nullptr;
  std::span<const syntax::Node* const> arguments;

  syntax::Span name_span() const;
  static std::optional<CallStep> of(const syntax::Node& node);
  const syntax::Node* with(Arena& arena, const syntax::Node* other_input) const;  // Returns a copy of the call.
};

const syntax::Node* node_with_kids(Arena& arena, const syntax::Node& like,
                                   const std::vector<const syntax::Node*>& kids);
// The parameters of a lambda do not count as uses.
bool uses_name(const syntax::Node& node, std::string_view name);
// Adds the names that the node declares or assigns. Nested functions are left out, since their names are their own.
void add_bound_names(const syntax::Node& node, std::multiset<std::string_view>& names);

// Returns a call of a function in this module of the library, which may be private.
const syntax::Node* group_call(Arena& arena, std::string_view name, syntax::Span span,
                               std::vector<const syntax::Node*> arguments, std::string_view module = "group_summaries");

// Returns a copy of the lambda or field function, whose parameter `group` is a pair as GroupPlan describes it, and adds
// what it needs to `plan`. Returns null if it needs the rows themselves.
const syntax::Node* with_accumulators(Inference& in, const syntax::Node& function, std::string_view group,
                                      GroupPlan& plan);

}  // namespace m31::types
