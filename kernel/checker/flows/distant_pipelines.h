// A pipeline over a variable that may hold a persisted table is checked twice (kernel/dataflow/kept/README.md):
//
//   if _isDistant(t): _scanDistant(t) | filter(p) | sumBy(k, v)
//   else: t | filter(p) | sumBy(k, v)
//
// The first form is an ordinary flow, which runs on the agents. If it ends in a stream, that is persisted too. Programs
// that never call `sys.persist` are left as they are.
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

Expr* with_distant_form(Inference& in, const syntax::Node& call);  // Returns null if there is none.

}  // namespace m31::types
