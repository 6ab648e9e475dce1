// Groups of any number and size. In
//
//   rows | groupBy(.user) | map(f) | filter(p) | host.save(..)
//
// the program never sees the Map of `groupBy`, nor the lists. So the groups can be moved to partitions, and `f` and `p`
// can run on one partition at a time (share/m31/group_stages.m31). That needs functions without effects. The program
// has been checked as it was written, and stays so if anything is in doubt.
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

bool is_made_of_groups(Inference& in, const Expr& collection);
// Returns a stream of the items of this list, or of the pairs of this Map. Returns null unless it is made of groups.
Expr* stream_of_groups(Inference& in, const Expr& collection);

// Rewrites the other groups in the body of a function: those that are counted, or of which a few are chosen, and those
// whose results are collected, and counts that are assigned to a variable.
void partition_groups_in(Inference& in, Expr& body);

}  // namespace m31::types
