// `print` writes dates and times in ISO 8601, also inside lists and records, and that is not an expression of the
// language. This lets `data` read them all the same.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace m31::data {

// Returns `text` with a constructor in the place of each date and time outside its strings, or nothing if it has none.
std::optional<std::string> with_moment_constructors(std::string_view text);

}  // namespace m31::data
