// Reads and writes times with the layouts of time.parseAs and time.format, and reads those of time.parse.
// share/m31/time.m31 checks that the parts are a time, and that they agree.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "kernel/data/moment.h"

namespace m31::data {

inline constexpr std::string_view english_months[] = {"January",   "February", "March",    "April",
                                                      "May",       "June",     "July",     "August",
                                                      "September", "October",  "November", "December"};
inline constexpr std::string_view english_weekdays[] = {"Monday", "Tuesday",  "Wednesday", "Thursday",
                                                        "Friday", "Saturday", "Sunday"};

// These are the fields of time._Parts.
struct TimeParts {
  static constexpr std::int64_t absent = -1;
  struct Numbers {
    std::int64_t year = 1970, has_year = 0, month = 1, day = absent, hour = 0, minute = 0, second = 0, ns = 0;
    std::int64_t year_day = absent, week_year = absent, week = absent, weekday = absent, unix_s = 0, has_unix = 0;
  } numbers;
  std::string zone;            // It is "UTC", an offset such as "+01:00", or empty.
  std::string_view zone_name;  // This is the text for %Z.
};

// These return nothing if the text has another form. The error is about the layout, or about one part of the text.
std::optional<TimeParts> read_iso_parts(std::string_view text, bool allows_time);
std::expected<std::optional<TimeParts>, std::string> read_time_parts(std::string_view text, std::string_view layout);

// What a clock shows.
struct WallTime {
  CivilDay day;
  std::int64_t second = 0, ns = 0, offset_s = 0;
  std::string_view abbreviation = "UTC";
};
std::expected<std::string, std::string> format_time(const WallTime& time, std::string_view layout);

}  // namespace m31::data
