// FlowFunctions: makes the functions in which flows can be split (kernel/dataflow/splits/flow_run.h has the loop that
// they run). The owner and the mappers run the same code, into which the Inliner later joins the stages.
//
// The first parameter of such a function is the head of the flow. If stages have arguments, then in an end it is a
// tuple of the head and those arguments.
#pragma once

#include <deque>
#include <functional>
#include <string>
#include <unordered_map>

#include "kernel/code/expr_builder.h"
#include "kernel/code/flows/carrying_stages.h"
#include "kernel/code/flows/flow_shape.h"

namespace m31::code {

class FlowFunctions {
 public:
  // `cut` rewrites the flows in a new function's body.
  using Cut = std::function<const core::Expr*(core::FnInstance& function, Arena& arena)>;
  explicit FlowFunctions(Cut cut) : cut_(std::move(cut)) {}

  // Returns a copy of `end` that applies the middle of `chain` itself. REQUIRES: leads_to_end(end).
  const core::FnInstance* with_middle(const core::FnInstance& end, const FlowChain& chain);
  // Returns a function that gives the items of `chain` in order. Its parameters are the head and the arguments of the
  // stages. Mappers pass their items through `sieve` first, unless that is null.
  const core::FnInstance* in_order(const FlowChain& chain, const core::FnInstance* sieve);
  // Returns the arguments of the stages that have a value at run time.
  static std::vector<const core::Expr*> arguments_of(const FlowChain& chain);

 private:
  core::FnInstance& add(core::FnInstance function, std::string identity, const FlowChain& chain);
  const core::FnInstance* collector_of(const core::FnInstance& items, const core::FnInstance* sieve,
                                       const FlowChain& chain);

  Cut cut_;
  CarryingStages carrying_;
  Arena arena_;
  std::deque<core::FnInstance> functions_;
  std::unordered_map<std::string, const core::FnInstance*> by_identity_;
};

}  // namespace m31::code
