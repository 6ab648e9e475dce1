// `enumerate`, `window` and `chunk` as stages of a split flow. Each sets one variable before its loop, and that state
// has to be carried from one split to the next (kernel/dataflow/splits/carry.h).
//
// A mapper first runs the stages before this one, and keeps their items. It then gets the state from the mapper before
// it, works out the state for the next, and only then runs the remaining stages. So nothing is computed twice, and only
// that short step is sequential.
#pragma once

#include <deque>
#include <functional>
#include <string>

#include "kernel/code/expr_builder.h"

namespace m31::code {

// The functions that it makes live as long as it does.
class CarryingStages {
 public:
  // Each function makes a new expression.
  struct Operands {
    const core::Expr* input = nullptr;  // This has the items of a segment.
    std::function<const core::Expr*()> flow, argument;
    bool notes_places = false;  // The flow hands over items that come from rows.
  };
  // Returns what takes the place of the call `stage`. It adds a statement that has to run before the segment is read.
  const core::Expr* apply(const ExprBuilder& build, const core::Expr& stage, const Operands& operands,
                          ExprBuilder::Kids& before);

 private:
  const core::FnInstance& resuming(const core::FnInstance& stage, const types::Type* flow);
  const core::FnInstance& spreading(const core::FnInstance& stage, const types::Type* flow, bool notes_places);
  const core::Expr* held_input(const ExprBuilder& build, const core::FnInstance& stage, const Operands& operands);

  Arena arena_;
  std::deque<core::FnInstance> functions_;
};

}  // namespace m31::code
