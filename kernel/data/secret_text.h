// A secret outside a heap. Its Datum is a handle whose text names only its labels.
#pragma once

#include <string>
#include <string_view>

#include "kernel/data/datum.h"

namespace m31::data {

inline constexpr std::string_view secret_prefix = "<secret ";
inline constexpr std::string_view secret_advice =
    "`.reveal(\"why\")` returns the value of a secret, and `.map(f)` computes with it";

// Returns the first secret in the value, or null.
const Datum* secret_in(const Datum& value);
// Returns the message of the error Denied. `use` completes the words "cannot be", as in "written as JSON".
std::string refusal_of_secret(const Datum& secret, std::string_view use);

}  // namespace m31::data
