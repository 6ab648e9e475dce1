// Which space a call of `fs` means, if its fields alone do not say so.
#pragma once

#include <optional>
#include <vector>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Removes the argument `space:` from `args`, and returns it.
std::optional<Arg> take_space_argument(std::vector<Arg>& args);
// Returns the space that such an argument names, or null after reporting an error.
const SpaceShape* named_space(Inference& in, const Arg& argument);

// Keeps the spaces that the calling module or the current cell declares, or else those that its imports declare, or
// else all. An agent that checks the code again has those trees, but not the earlier cells, and must choose alike.
void prefer_own_spaces(Inference& in, std::vector<const SpaceShape*>& spaces);

// Makes the spaces known that the calling module declares in functions that have not been checked yet.
void learn_spaces_of_module(Inference& in);

}  // namespace m31::types
