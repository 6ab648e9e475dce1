// Suggestions that diagnostics make for a misspelt name, a name from another language or an empty collection.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "kernel/types/type.h"

namespace m31::types {

// Returns the candidate whose spelling is closest to `name`, or an empty string if none is close.
std::string nearest(std::string_view name, const std::vector<std::string>& candidates);
// Returns the candidate that other languages call `name`, or that differs only in case and underscores, or an empty
// string.
std::string name_with_same_meaning(std::string_view name, const std::vector<std::string>& candidates);
// Like `nearest`, but prefers a candidate with the same meaning.
std::string known_name_like(std::string_view name, const std::vector<std::string>& candidates);
// Returns what to write instead of a named argument of Python's `print`.
std::string advice_for_print(std::string_view parameter);
// Returns how to declare the element type of an empty collection.
std::string advice_for_empty(const Type* type);

}  // namespace m31::types
