// FlowCut: finds the flows in a function that can be split (flow_shape.h), and replaces each by a call of a function
// that can split it (flow_functions.h). Whether it is split is decided when it runs.
//
// A middle that leads to an end is split with that end. Before any other reader, mappers only run the middle, and the
// reader takes their items in order.
#pragma once

#include "kernel/code/flows/flow_functions.h"

namespace m31::code {

// The functions that it makes live as long as it does.
class FlowCut {
 public:
  FlowCut()
      : functions_([this](core::FnInstance& function, Arena& arena) { return cut(function, *function.body, arena); }) {}
  FlowCut(const FlowCut&) = delete;

  // Returns `body`, which is that of `function`, with its flows replaced.
  const core::Expr* cut(core::FnInstance& function, const core::Expr& body, Arena& arena);

 private:
  FlowFunctions functions_;
};

}  // namespace m31::code
