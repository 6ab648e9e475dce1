// Groups of a stream without their rows. In
//
//   rows | groupBy(.city) | map((city, g) => (city, len(g), g.meanBy(.fare)))
//
// `groupBy` is replaced by an end that keeps a count and a sum for each key (group_plan.h), and each use of `g` by a
// call that reads one of them. The program is checked as it was written first, and stays so if anything is in doubt.
#pragma once

#include "kernel/checker/flows/group_plan.h"
#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Returns the value of this call or pipe if its groups can be fused, and otherwise null.
Expr* fuse_groups(Inference& in, const syntax::Node& node);

// Returns a call of the plan's end with these values. `written` is the function that the program has called.
Expr* call_of_plan(Inference& in, const GroupPlan& plan, std::string_view written, const std::vector<Expr*>& values,
                   syntax::Span span);

// The rewritten program calls the library's private functions by names that no program can write. Returns null for
// any other name.
Expr* call_group_function(Inference& in, std::string_view name, std::vector<Arg>& args, const syntax::Node& node);

}  // namespace m31::types
