#include "kernel/data/rounded_numbers.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <limits>
#include <string>

namespace m31::data {
namespace {

bool is_rounded(std::string_view number) {
  if (number.size() <= std::numeric_limits<double>::digits10 || !number.contains('.')) return false;
  double value = 0;
  if (std::from_chars(number.data(), number.data() + number.size(), value).ec != std::errc()) return false;
  const std::string digits = digits_that_count(number);
  // A Float holds 2^70 exactly, although it prints with fewer digits.
  return digits != digits_that_count(fmt::format("{}", value)) &&
         digits != digits_that_count(fmt::format("{:.100e}", value));
}

// Returns the position of the quote that closes the string which starts at `at`.
std::size_t closing_quote(std::string_view text, std::size_t at) {
  for (++at; at < text.size() && text[at] != '"'; ++at)
    if (text[at] == '\\') ++at;
  return at;
}

}  // namespace

std::string digits_that_count(std::string_view number) {
  std::string digits;
  for (const char c : number.substr(0, number.find_first_of("eE")))
    if ((c >= '1' && c <= '9') || (c == '0' && !digits.empty())) digits += c;
  digits.erase(digits.find_last_not_of('0') + 1);
  return digits;
}

std::vector<std::string_view> fields_with_rounded_numbers(std::string_view row) {
  std::vector<std::string_view> names;
  std::string_view last_string, field;
  int depth = 0;
  for (std::size_t at = 0; at < row.size(); ++at) {
    const char c = row[at];
    if (c == '{' || c == '}') depth += c == '{' ? 1 : -1;
    if (c == ':' && depth == 1) field = last_string;
    if (c == '"') {
      const std::size_t end = closing_quote(row, at);
      last_string = row.substr(at + 1, end - at - 1);
      at = end;
    } else if (c >= '0' && c <= '9') {
      const std::size_t end = std::min(row.size(), row.find_first_of(",]}", at));
      if (is_rounded(row.substr(at, end - at)) && (names.empty() || names.back() != field)) names.push_back(field);
      at = end - 1;
    }
  }
  return names;
}

}  // namespace m31::data
