// `joinBy` as a stage of a flow. Its index is built once, before the flow starts, and the stage only probes it
// (share/m31/table_joins.m31).
//
// A probe has a little state, such as the names of the added columns. Mappers have copies of it, so their results only
// count while the join is steady, which means that no row has changed that state since the first ones.
#pragma once

#include "kernel/code/expr_builder.h"
#include "kernel/code/flows/flow_shape.h"

namespace m31::code {

// Returns whether this is a call of `joinBy` on a stream that with_probes can replace.
bool is_join(const core::Expr& call);
bool is_probe(const core::Expr& stage);
// Returns the chain with a probe in place of each join. The probe's first argument builds the index.
FlowChain with_probes(const FlowChain& chain, core::FnInstance& function, Arena& arena);
// Returns the function that has to be called with that argument after the last row.
const core::FnInstance& end_of_probe(const core::Expr& probe);
// Returns what takes the place of a probe in each segment of a flow, unless a join reads ahead
// (share/m31/table_joins.m31).
const core::FnInstance& probe_of_segment(const core::Expr& probe);

}  // namespace m31::code
