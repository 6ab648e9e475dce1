#include "kernel/data/moment_text.h"

#include <fmt/format.h>

#include <algorithm>

#include "kernel/data/moment.h"

namespace m31::data {

std::string day_text(std::int64_t days) {
  const CivilDay day = CivilDay::of_number(days);
  return fmt::format("{:04}-{:02}-{:02}", day.year, day.month, day.day);
}

std::string clock_text(std::uint64_t ns) {
  constexpr std::uint64_t second_ns = 1'000'000'000;
  std::string fraction = fmt::format(".{:09}", ns % second_ns);
  fraction.erase(fraction.find_last_not_of(".0") + 1);
  const std::uint64_t seconds = ns / second_ns;
  return fmt::format("{:02}:{:02}:{:02}{}", seconds / 3600, seconds / 60 % 60, seconds % 60, fraction);
}

std::string moment_text(__int128 ns, char separator) {
  constexpr __int128 whole_day_ns = __int128{seconds_per_day} * 1'000'000'000, days_max = std::int64_t{1} << 50;
  const auto in_day = static_cast<std::uint64_t>((ns % whole_day_ns + whole_day_ns) % whole_day_ns);
  const auto days = static_cast<std::int64_t>(std::clamp((ns - in_day) / whole_day_ns, -days_max, days_max));
  return day_text(days) + separator + clock_text(in_day);
}

}  // namespace m31::data
