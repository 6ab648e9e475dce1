// RapidJSON refuses every exponent above 308, even in 0e999, which is a valid zero that simdjson accepts. Both parsers
// read parts of the same input, so they have to agree.
#pragma once

#include <span>

namespace m31::data {

// Overwrites the large exponents of zeros with zeros. Strings are left alone.
void mend_exponents_of_zeros(std::span<char> json);

}  // namespace m31::data
