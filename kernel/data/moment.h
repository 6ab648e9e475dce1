// Days and times of the library (share/m31/time.m31) as texts: ISO 8601, which people and other programs read.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "kernel/data/datum.h"

namespace m31::data {

inline constexpr std::int64_t seconds_per_day = 86'400;

// A day of the proleptic Gregorian calendar.
struct CivilDay {
  std::int64_t year, month, day;

  static CivilDay of_number(std::int64_t days);
  bool exists() const;
  std::int64_t number() const;  // Days since 1970-01-01. It does not overflow, whatever the fields hold.
  int weekday() const;          // Monday is 1.
  Datum datum() const;
};
// Returns nothing outside the range of time.Time.
std::optional<Datum> time_of(std::int64_t utc_seconds, std::int64_t nanosecond, std::string_view zone);

bool is_moment(const types::Type* type);                          // time.Date or time.Time
bool is_time(const types::Type* type);
std::string iso_of(const types::Type* type, const Datum& value);  // as time.iso; REQUIRES: is_moment
// Returns "+01:00". Before zones had whole minutes, an offset could also have seconds: "+00:53:28".
std::string iso_offset(std::int64_t ahead_s);
// These read exactly what iso_of writes for a time.Date and for a time.Time.
std::optional<CivilDay> read_iso_day(std::string_view text);
std::optional<Datum> read_iso_time(std::string_view text);
// What iso_of gave, "2024-02-29" or "2024-02-29T12:30:00+01:00"; a zone is then known by its distance only. Nothing: it is no such text.
std::optional<Datum> moment_of(const types::Type* type, std::string_view text);
// Also accepts times as spreadsheets and databases write them: with a blank, without seconds, or without a zone, which
// means UTC. moment_spelling.h has the spellings that are not ISO 8601.
std::optional<Datum> iso_moment_of(const types::Type* type, std::string_view text);

}  // namespace m31::data
