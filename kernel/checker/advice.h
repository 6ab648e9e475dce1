// Suggestions that diagnostics make for a misspelt name, a name from another language or an empty collection.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "kernel/types/type.h"

namespace m31::types {

// Returns the candidate whose spelling is closest to `name`, or an empty string if none is close.
std::string nearest(std::string_view name, const std::vector<std::string>& candidates);
// Like `nearest`, but prefers the candidate that other languages call `name`.
std::string known_name_like(std::string_view name, const std::vector<std::string>& candidates);
// Returns what to write instead of a name that only other languages have, or an empty string.
std::string_view advice_for_foreign(std::string_view name);
// Returns how to declare the element type of an empty collection.
std::string advice_for_empty(const Type* type);

}  // namespace m31::types
