// Marks that a cell leaves among its top-level variables, from which the session learns whether a variable was
// assigned. No program can have their names, and as variables they move with the fibril, also into checkpoints.
#pragma once

#include <string>
#include <string_view>

namespace m31::types {

// If a cell begins by widening a variable, this holds the result. The variable still has that value if it is unchanged.
inline std::string mark_of_widened(std::string_view variable) { return "<widened> " + std::string(variable); }

// An assignment sets this if the value contains a function, whose type at run time does not identify it, or looks like
// one.
inline std::string mark_of_assigned(std::string_view variable) { return "<assigned> " + std::string(variable); }

}  // namespace m31::types
