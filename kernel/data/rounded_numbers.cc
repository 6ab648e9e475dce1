#include "kernel/data/rounded_numbers.h"

#include <fmt/format.h>

#include <charconv>
#include <cmath>
#include <limits>

namespace m31::data {

std::string digits_that_count(std::string_view number) {
  std::string digits;
  for (const char c : number.substr(0, number.find_first_of("eE")))
    if ((c >= '1' && c <= '9') || (c == '0' && !digits.empty())) digits += c;
  digits.erase(digits.find_last_not_of('0') + 1);
  return digits;
}

bool is_rounded_as_float(std::string_view number) {
  if (number.size() <= std::numeric_limits<double>::digits10) return false;
  double value = 0;
  if (std::from_chars(number.data(), number.data() + number.size(), value).ec != std::errc()) return false;
  const std::string digits = digits_that_count(number);
  // A Float holds 2^70 exactly, although it prints with fewer digits.
  return digits != digits_that_count(fmt::format("{}", value)) &&
         digits != digits_that_count(fmt::format("{:.100e}", value));
}

bool loses_cents_as_float(std::string_view number) {
  if (number.find_first_of("eE") != std::string_view::npos || !is_rounded_as_float(number)) return false;
  long double exact = 0;  // Where it has too few digits to show a cent, it still has more than a Float.
  std::from_chars(number.data(), number.data() + number.size(), exact);
  const auto rounded = static_cast<double>(exact);
  return std::fabs(rounded) >= 0x1p53 || std::fabs(exact - rounded) >= 0.005L;
}

}  // namespace m31::data
