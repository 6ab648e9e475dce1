// Advice for errors that leave a program. It is shown in the report only, because programs print and compare the
// message of an error. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace m31::runtime {

// Returns what to try, or an empty string. The expression that failed begins at `offset` in the user's `source`.
std::string advice_on(std::string_view headline, std::string_view source, std::size_t offset);

}  // namespace m31::runtime
