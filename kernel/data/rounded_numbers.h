// Recognises the numbers that lose digits when they are read as Floats. Pure.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

namespace m31::data {

// Returns the digits of a number without its exponent, and without the zeros at either end.
std::string digits_that_count(std::string_view number);

// 0.1 loses nothing, because its Float prints as 0.1 again.
bool is_rounded_as_float(std::string_view number);

// Returns whether the Float of a decimal is off by 0.005 or more, and prints as another number.
bool loses_cents_as_float(std::string_view number);

// This quick test ignores the 17 digits with which programs print Floats, unless they stand for a large amount. It is
// inline because the plug-in for JSON has to agree with it.
inline constexpr std::size_t long_decimal_bytes_min = 17;
inline bool is_long_decimal(std::string_view number) {
  if (number.size() < long_decimal_bytes_min) return false;
  number = number.substr(0, number.find_first_of("eE"));
  number.remove_prefix(std::min(number.find_first_not_of("-0."), number.size()));
  const std::size_t point = number.find('.'), digits = number.size() - (number.contains('.') ? 1 : 0);
  return digits > 17 || (digits > 15 && point >= 14 && number.contains('.'));
}

}  // namespace m31::data
