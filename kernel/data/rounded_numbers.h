// Finds the numbers in JSON text that lose digits when they are read as Floats. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace m31::data {

// Returns the digits of a number without its exponent, and without the zeros at either end.
std::string digits_that_count(std::string_view number);

// `row` is a valid JSON object. Returns the names, as they are written there, of its fields that contain such a number
// at any depth. Integers are not examined. 0.1 loses nothing, because its Float prints as 0.1 again.
std::vector<std::string_view> fields_with_rounded_numbers(std::string_view row);

}  // namespace m31::data
