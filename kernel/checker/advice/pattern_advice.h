// Advice for a pattern or a list of variables that does not fit its value. It depends on where the pattern is: only
// `match` and `catch` have an arm to delete, and elsewhere the cause is usually a habit from Go or JavaScript.
#pragma once

#include <string>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// `pattern`, which may be a part of a larger one, never matches a value of the resolved type `type`.
std::string advice_for_pattern(Inference& in, const syntax::Node& pattern, const Type* type);
// `assignment` has several targets, but its value has the resolved type `type`, which cannot be unpacked.
std::string advice_for_targets(const Inference& in, const syntax::Node& assignment, const Type* type);

}  // namespace m31::types
