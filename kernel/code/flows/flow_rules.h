// FlowRules: rewrites the flows of a function before it is inlined. flow_rules.cc lists the rules in their order.
#pragma once

#include "kernel/code/flows/flow_functions.h"
#include "kernel/code/flows/followed_streams.h"
#include "kernel/code/flows/packed_forms.h"

namespace m31::code {

// The functions that it makes live as long as it does.
class FlowRules {
 public:
  FlowRules();
  FlowRules(const FlowRules&) = delete;

  // Replaces the body of `function`, which is a copy that the caller owns.
  void apply(core::FnInstance& function, Arena& arena);
  PackedForms packed_forms;

 private:
  FollowedStreams followed_;
  FlowFunctions functions_;
};

}  // namespace m31::code
