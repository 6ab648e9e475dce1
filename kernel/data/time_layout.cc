#include "kernel/data/time_layout.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>

#include "kernel/data/moment_spelling.h"

namespace m31::data {
namespace {

constexpr std::string_view layout_directives = "YmdHMSfjyeIpaAbBuGVFTszZ%";

bool is_layout_digit(char c) { return c >= '0' && c <= '9'; }
bool is_layout_letter(char c) { return (c | ' ') >= 'a' && (c | ' ') <= 'z'; }

std::size_t leading(std::string_view text, std::size_t most, auto is_member) {
  std::size_t size = 0;
  while (size < std::min(most, text.size()) && is_member(text[size])) ++size;
  return size;
}

// REQUIRES: there are at most 18 digits.
std::int64_t value_of_digits(std::string_view digits) {
  std::int64_t value = 0;
  for (const char digit : digits) value = 10 * value + (digit - '0');
  return value;
}

std::int64_t ns_of_fraction(std::string_view digits) {
  std::int64_t ns = value_of_digits(digits);
  for (std::size_t i = digits.size(); i < 9; ++i) ns *= 10;
  return ns;
}

// Returns the zone for all of "Z", "+01", "+0100" or "+01:00:00", and otherwise an empty string.
std::string zone_of_offset(std::string_view text) {
  if (text == "Z") return "UTC";
  if (!text.starts_with('+') && !text.starts_with('-')) return {};
  std::string zone(1, text[0]);
  for (text.remove_prefix(1); zone.size() < 9 && (zone.size() == 1 || !text.empty()); text.remove_prefix(2)) {
    if (zone.size() > 1 && text.starts_with(':')) text.remove_prefix(1);
    if (leading(text, 2, is_layout_digit) != 2) return {};
    (zone += zone.size() > 1 ? ":" : "") += text.substr(0, 2);
  }
  return !text.empty() ? "" : zone.size() == 3 ? zone + ":00" : zone;
}

std::string unknown_directive(std::string_view directive) {
  return fmt::format("unknown directive `{}` in the layout", directive);
}

// Each directive takes the longest text that lets the rest match.
class LayoutMatcher {
 public:
  // `after` follows the layout, which is then what %F or %T stands for.
  bool match(std::string_view text, std::string_view layout, std::string_view after = {}) {
    if (--steps_left_ < 0) return false;
    while (!layout.empty() && !begins_with_directive(layout)) {
      if (!text.starts_with(layout[0])) return false;
      text.remove_prefix(1);
      layout.remove_prefix(layout.starts_with("%%") ? 2 : 1);
    }
    if (layout.empty()) return after.empty() ? text.empty() : match(text, after);
    const char directive = layout[1];
    layout.remove_prefix(2);
    if (directive == 'F' || directive == 'T') return match(text, directive == 'F' ? "%Y-%m-%d" : "%H:%M:%S", layout);
    if ((directive == 'd' || directive == 'e') && text.starts_with(' ')) text.remove_prefix(1);
    std::string_view& found = found_[place_of(directive)];
    const std::string_view earlier = found;
    for (auto [least, size] = sizes_for(directive, text); size >= least; --size) {
      found = text.substr(0, size);
      if (fits(directive, found) && (earlier.empty() || earlier == found) && match(text.substr(size), layout, after))
        return true;
    }
    found = earlier;
    return false;
  }

  std::string_view operator[](char directive) const { return found_[place_of(directive)]; }

  static bool begins_with_directive(std::string_view layout) {
    return layout.size() > 1 && layout[0] == '%' && (is_layout_letter(layout[1]) || is_layout_digit(layout[1]));
  }

 private:
  static constexpr std::size_t name_bytes_max = 64;

  static std::size_t place_of(char directive) {
    static constexpr auto places = [] {
      std::array<std::uint8_t, 128> all{};
      for (std::size_t i = 0; i < layout_directives.size(); ++i) all[layout_directives[i]] = i;
      return all;
    }();
    return places[directive];
  }

  // Returns the least size of its part, and the greatest that this text allows.
  static std::pair<std::size_t, std::size_t> sizes_for(char directive, std::string_view text) {
    const auto digits = [&](std::size_t most) { return leading(text, most, is_layout_digit); };
    const auto letters = [&](std::size_t most) { return leading(text, most, is_layout_letter); };
    const auto is_of_zone = [](char c) {
      return is_layout_letter(c) || is_layout_digit(c) || std::string_view("_/+-:").contains(c);
    };
    switch (directive) {
      case 'Y':
      case 'G':
        return {4, digits(4)};
      case 'y':
        return {2, digits(2)};
      case 'm':
      case 'd':
      case 'e':
      case 'H':
      case 'I':
      case 'M':
      case 'S':
      case 'V':
        return {1, digits(2)};
      case 'u':
        return {1, digits(1)};
      case 'j':
        return {1, digits(3)};
      case 'f':
        return {1, digits(9)};
      case 'p':
        return {2, letters(2)};
      case 'a':
      case 'b':
        return {3, letters(3)};
      case 'A':
      case 'B':
        return {3, letters(name_bytes_max)};
      case 's':
      case 'z':
      case 'Z':
        return {1, leading(text, name_bytes_max, is_of_zone)};
      default:
        return {1, 0};
    }
  }

  static bool fits(char directive, std::string_view part) {
    if (directive == 'u') return part[0] >= '1' && part[0] <= '7';
    if (directive == 'p') return ((part[0] | ' ') == 'a' || (part[0] | ' ') == 'p') && (part[1] | ' ') == 'm';
    if (directive == 's') return part != "-" && std::ranges::all_of(part.substr(part[0] == '-'), is_layout_digit);
    if (directive == 'Z' && is_layout_letter(part[0])) return !part.contains(':');
    return (directive != 'z' && directive != 'Z') || !zone_of_offset(part).empty();
  }

  std::array<std::string_view, layout_directives.size()> found_;
  int steps_left_ = 1000;  // Only a layout with many directives of open lengths in a row could need more.
};

std::expected<TimeParts, std::string> parts_of_match(const LayoutMatcher& found) {
  TimeParts parts{.zone = zone_of_offset(found['z']), .zone_name = found['Z']};
  TimeParts::Numbers& to = parts.numbers;
  const auto read = [&](char directive, std::int64_t& number) {
    if (!found[directive].empty()) number = value_of_digits(found[directive]);
    return !found[directive].empty();
  };
  if (read('y', to.year)) to.year += to.year < 69 ? 2000 : 1900;
  to.has_year = read('Y', to.year) || !found['y'].empty();
  read('m', to.month), read('e', to.day), read('d', to.day), read('j', to.year_day);
  read('G', to.week_year), read('V', to.week), read('u', to.weekday);
  read('H', to.hour), read('M', to.minute), read('S', to.second);
  to.ns = ns_of_fraction(found['f']);
  const bool has_half_day = read('I', to.hour);
  if (has_half_day && to.hour > 12)
    return std::unexpected(fmt::format("the hour for %I must be at most 12, not {}; use %H", to.hour));
  if (has_half_day || (!found['p'].empty() && to.hour <= 12))
    to.hour = to.hour % 12 + (found['p'].starts_with('p') || found['p'].starts_with('P') ? 12 : 0);
  for (const char directive : {'b', 'B', 'a', 'A'}) {
    const std::string_view name = found[directive].substr(0, 3);
    const bool is_month = directive == 'b' || directive == 'B';
    if (name.empty()) continue;
    std::int64_t& number = is_month ? to.month : to.weekday;
    number = is_month ? month_number(name) : weekday_number(name);
    if (number == 0)
      return std::unexpected(fmt::format(R"(there is no {} "{}")", is_month ? "month" : "weekday", name));
  }
  if (const std::string_view seconds = found['s']; !seconds.empty()) {
    to.has_unix = 1;
    if (std::from_chars(seconds.begin(), seconds.end(), to.unix_s).ec != std::errc()) to.unix_s = INT64_MAX;
    if (seconds[0] == '-') to.ns = -to.ns;
  }
  return parts;
}

void append_padded(std::string& to, std::int64_t number, std::size_t width, char fill = '0') {
  const fmt::format_int text(number);
  const std::size_t sign = number < 0 ? 1 : 0, digits = text.size() - sign;
  to.append(sign, '-').append(width - std::min(width, digits), fill).append(text.data() + sign, digits);
}

// Returns false if the directive is unknown.
bool append_directive(std::string& to, const WallTime& time, char directive) {
  const CivilDay& day = time.day;
  const auto number = [&](std::int64_t value, std::size_t width) { return append_padded(to, value, width), true; };
  const auto text = [&](std::string_view part) { return to += part, true; };
  const auto day_of_year = [](const CivilDay& of) { return of.number() - CivilDay{of.year, 1, 1}.number(); };
  const auto thursday = [&] { return CivilDay::of_number(day.number() - day.weekday() + 4); };
  const auto month = [&] { return english_months[std::clamp<std::int64_t>(day.month, 1, 12) - 1]; };
  const std::int64_t hour = time.second / 3600;
  switch (directive) {
    case 'Y':
      return number(day.year, 4);
    case 'y':
      return number((day.year % 100 + 100) % 100, 2);
    case 'm':
      return number(day.month, 2);
    case 'd':
      return number(day.day, 2);
    case 'e':
      return append_padded(to, day.day, 2, ' '), true;
    case 'j':
      return number(day_of_year(day) + 1, 3);
    case 'H':
      return number(hour, 2);
    case 'I':
      return number((hour + 11) % 12 + 1, 2);
    case 'p':
      return text(hour < 12 ? "AM" : "PM");
    case 'M':
      return number(time.second / 60 % 60, 2);
    case 'S':
      return number(time.second % 60, 2);
    case 'f':
      return number(time.ns / 1000, 6);
    case 'a':
      return text(english_weekdays[day.weekday() - 1].substr(0, 3));
    case 'A':
      return text(english_weekdays[day.weekday() - 1]);
    case 'b':
      return text(month().substr(0, 3));
    case 'B':
      return text(month());
    case 'u':
      return number(day.weekday(), 1);
    case 'G':
      return number(thursday().year, 4);
    case 'V':
      return number(day_of_year(thursday()) / 7 + 1, 2);
    case 'F':
      return text(*format_time(time, "%Y-%m-%d"));
    case 'T':
      return text(*format_time(time, "%H:%M:%S"));
    case 's':
      return number(day.number() * seconds_per_day + time.second - time.offset_s, 1);
    case 'z': {
      std::string offset = iso_offset(time.offset_s);
      std::erase(offset, ':');
      return text(offset);
    }
    case 'Z':
      return text(time.abbreviation);
    case '%':
      return text("%");
    default:
      return false;
  }
}

}  // namespace

std::optional<TimeParts> read_iso_parts(std::string_view text, bool allows_time) {
  const auto skip = [&](char c) { return text.starts_with(c) && (text.remove_prefix(1), true); };
  const auto digits = [&](std::size_t most) {
    const std::string_view taken = text.substr(0, leading(text, most, is_layout_digit));
    text.remove_prefix(taken.size());
    return taken;
  };
  const auto pair = [&](std::int64_t& number) {
    const std::string_view taken = digits(2);
    number = value_of_digits(taken);
    return taken.size() == 2;
  };
  TimeParts parts;
  TimeParts::Numbers& to = parts.numbers;
  const std::int64_t sign = skip('-') ? -1 : 1;
  const std::string_view year = digits(6);
  to.year = sign * value_of_digits(year);
  if (year.size() < 4 || !skip('-') || !pair(to.month) || !skip('-') || !pair(to.day)) return std::nullopt;
  if (text.empty()) return parts;
  if (!allows_time || !(skip('T') || skip(' ')) || !pair(to.hour) || !skip(':') || !pair(to.minute))
    return std::nullopt;
  if (skip(':')) {
    if (!pair(to.second)) return std::nullopt;
    if (text.size() > 1 && is_layout_digit(text[1]) && (skip('.') || skip(','))) to.ns = ns_of_fraction(digits(9));
  }
  while (skip(' ') || skip('\t')) continue;
  parts.zone = zone_of_offset(text);
  return parts.zone.empty() == text.empty() ? std::optional(std::move(parts)) : std::nullopt;
}

std::expected<std::optional<TimeParts>, std::string> read_time_parts(std::string_view text, std::string_view layout) {
  if (LayoutMatcher matcher; matcher.match(text, layout)) return parts_of_match(matcher);
  for (; !layout.empty(); layout.remove_prefix(layout.starts_with("%%") ? 2 : 1))
    if (LayoutMatcher::begins_with_directive(layout) && !layout_directives.contains(layout[1]))
      return std::unexpected(unknown_directive(layout.substr(0, 2)));
  return std::nullopt;
}

std::expected<std::string, std::string> format_time(const WallTime& time, std::string_view layout) {
  std::string text;
  for (std::size_t i = 0; i < layout.size(); ++i) {
    if (layout[i] != '%') {
      text += layout[i];
      continue;
    }
    ++i;
    if (i == layout.size() || !append_directive(text, time, layout[i])) {
      const auto continues = [](unsigned char byte) { return byte >> 6 == 2; };
      const std::size_t more = i == layout.size() ? 0 : leading(layout.substr(i + 1), 3, continues);
      return std::unexpected(unknown_directive(layout.substr(i - 1, 2 + more)));
    }
  }
  return text;
}

}  // namespace m31::data
