// What goes to another fibril with a function: a stream is its reader's, and a capability its environment's, so neither does. Where types
// do not show what a value holds (an Any, a function) there is neither in it; so what is_sendable says of a type holds throughout.
#pragma once

#include <string>
#include <vector>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Of a value that is sent, or is the result of `what` and sent then. False as below.
bool check_sent(Inference& inference, const Type* type, syntax::Span span, const std::string& what = {});
// Of the locals that a function takes with it. False: one cannot be sent, and that was said at `span`.
bool check_carried(Inference& inference, const std::vector<Capture>& captures, syntax::Span span);
// Of the names of the top level that `spawned` and all it calls read.
void check_globals_carried(Inference& inference, const Instance& spawned, syntax::Span span);
// A template without captures carries nothing, but the expression that returns it, such as `r.recv()`, may still have an effect or fail.
bool must_be_evaluated(Inference& inference, const Expr& function);

}  // namespace m31::types
