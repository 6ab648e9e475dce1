// Describes a column expression to kernel/dataflow/kept/natives_arithmetic.cc, which computes it for blocks of rows.
#pragma once

#include "kernel/checker/flows/node_maker.h"

namespace m31::types {

class Inference;

// Returns a list of the steps for an expression on the fields of `row`, or null if it needs others.
const syntax::Node* arithmetic_steps(Inference& in, const syntax::Node& expression, std::string_view row);

}  // namespace m31::types
