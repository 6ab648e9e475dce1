// The ways to write the arguments of functions for tables. They are rewritten before a pipeline is checked or planned,
// so that the library and the planner only have to know one form:
//
//   countBy([.a, .b])        gets a function that returns a tuple
//   keepColumns([.a, .b])    gets the names
//   dropMissing(.a)          gets a function that returns None for an absent key
//   columns(t => t.a * 2)    gets a function without column expressions (column_expressions.h)
//   csv(header: ["a"])       is followed by `renameColumns`, and a reader with `zone:` by a `map`
//   moving(xs, 7, mean)      also gets the name of the function
//   resample(..)             becomes a `summarizeBy`, and a call that adds the empty periods
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Rewrites this call and those that give it its input. Returns the node itself if nothing changes.
const syntax::Node& with_table_spellings(Inference& in, const syntax::Node& node);

}  // namespace m31::types
