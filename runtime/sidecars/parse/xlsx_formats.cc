// Number formats (ECMA-376, part 1, sections 18.8.30 and 18.8.31), as far as they make a number a date, time or code.
#include <algorithm>

#include "runtime/sidecars/parse/xlsx_sheet.h"

namespace m31::runtime {

NumberStyle style_of_format(std::string_view code) {
  std::string letters;
  bool is_elapsed = false;
  for (std::size_t i = 0; i < code.size() && code[i] != ';'; ++i) {
    const char c = code[i];
    if (c == '"' || c == '[') {
      const std::size_t end = std::min(code.find(c == '"' ? '"' : ']', i + 1), code.size());
      is_elapsed = is_elapsed || (c == '[' && end > i + 1 && code.find_first_not_of("hHmMsS", i + 1) == end);
      i = end;
    } else if (c == '\\' || c == '_' || c == '*') {
      ++i;
    } else if ((c == '.' || c == ',') && (is_elapsed || letters.ends_with('s'))) {
      while (i + 1 < code.size() && code[i + 1] == '0') ++i;  // These are fractions of a second.
    } else if (c == '0' || c == '#' || c == '?') {
      return NumberStyle::number;  // The letters beside digits are a unit, as in 0.00 USD.
    } else if ((c | 0x20) >= 'a' && (c | 0x20) <= 'z') {
      letters += static_cast<char>(c | 0x20);
    }
  }
  if (letters.contains("general") || letters.contains("standard")) return NumberStyle::number;
  if (is_elapsed) return NumberStyle::elapsed;
  const bool has_time = letters.contains('h') || letters.contains('s');
  const bool has_day = letters.contains('y') || letters.contains('d') || letters.contains("mmm") ||
                       (!has_time && letters.starts_with('m'));
  return has_day    ? (has_time ? NumberStyle::time : NumberStyle::day)
         : has_time ? NumberStyle::clock
                    : NumberStyle::number;
}

NumberStyle style_of_builtin_format(unsigned id) {
  if (id == 46) return NumberStyle::elapsed;
  if ((id >= 18 && id <= 21) || id == 32 || id == 33 || id == 45 || id == 47) return NumberStyle::clock;
  if (id == 22) return NumberStyle::time;
  return (id >= 14 && id <= 17) || (id >= 27 && id <= 36) || (id >= 50 && id <= 58) ? NumberStyle::day
                                                                                    : NumberStyle::number;
}

std::size_t code_digits_of_format(std::string_view code) {
  constexpr std::size_t digits_max = 20;
  code = code.substr(0, code.find(';'));
  const bool is_code = code.size() >= 2 && code.size() <= digits_max && code.find_first_not_of('0') == code.npos;
  return is_code ? code.size() : 0;
}

std::int16_t offset_minutes_of_format(std::string_view code) {
  constexpr std::string_view shape = "+00:00\"";
  const std::string_view end = code.substr(code.size() - std::min(code.size(), shape.size()));
  const auto fits = [](char c, char like) {
    return like == '0' ? c >= '0' && c <= '9' : c == like || (like == '+' && c == '-');
  };
  if (!std::ranges::equal(end, shape, fits)) return 0;
  const auto number_at = [&](std::size_t at) { return (end[at] - '0') * 10 + (end[at + 1] - '0'); };
  return static_cast<std::int16_t>((end[0] == '-' ? -1 : 1) * (number_at(1) * 60 + number_at(4)));
}

}  // namespace m31::runtime
