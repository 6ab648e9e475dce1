// What `explain` says about the splitting of a flow.
#pragma once

#include <span>
#include <string>

#include "kernel/code/flows/flow_shape.h"

namespace m31::code {

// The part of a flow that mappers run. `end` is null if they hand over items.
struct SplitPart {
  FlowChain chain;
  const core::Expr* end;
};

struct FlowReport {
  std::string stages;  // "json | filter(..) | count"; it is empty if nothing is split.
  std::string remark;  // This says which fields are read, or why nothing is split.
};

// `parts` are those that were found anywhere in `flow`.
FlowReport report_on(const core::Expr& flow, std::span<const SplitPart> parts);

}  // namespace m31::code
