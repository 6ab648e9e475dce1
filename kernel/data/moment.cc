#include "kernel/data/moment.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstdlib>

#include "kernel/calendar/zone.h"

namespace m31::data {
namespace {

using std::chrono::days;
using std::chrono::sys_days;

constexpr std::int64_t ns_per_s = 1'000'000'000;

std::int64_t floor_div(std::int64_t a, std::int64_t b) { return a / b - (a % b < 0); }

bool is_day(const types::Type* type) { return type->decl->name == "time.Date"; }

std::string iso_day(std::int64_t year, std::int64_t month, std::int64_t day) {
  const auto magnitude = static_cast<std::uint64_t>(year);         // Int.MIN has no positive Int
  return fmt::format("{}{:04}-{:02}-{:02}", year < 0 ? "-" : "", year < 0 ? -magnitude : magnitude, month, day);
}

// Reads texts of fixed form from the left.
struct IsoReader {
  std::string_view left;

  bool take(char c) {
    if (!left.starts_with(c)) return false;
    left.remove_prefix(1);
    return true;
  }
  // So many digits, as a number from 0 to `most`.
  bool number(std::size_t digits, std::int64_t most, std::int64_t& value) {
    if (left.size() < digits) return false;
    const auto [end, failed] = std::from_chars(left.data(), left.data() + digits, value);
    if (failed != std::errc() || end != left.data() + digits || left[0] == '-' || value > most) return false;
    left.remove_prefix(digits);
    return true;
  }
};

}  // namespace

bool is_moment(const types::Type* type) {
  return type->kind == types::TypeKind::named && type->decl->module == "time" && (is_day(type) || type->decl->name == "time.Time");
}

bool is_time(const types::Type* type) { return type->kind == types::TypeKind::named && type->decl->name == "time.Time" && type->decl->module == "time"; }

// The calendar repeats every 400 years. std::chrono, whose years end at 32767, is asked about one such cycle only.
constexpr std::int64_t years_per_cycle = 400, days_per_cycle = 146'097;

CivilDay CivilDay::of_number(std::int64_t number) {
  const std::int64_t cycles = floor_div(number, days_per_cycle);
  const std::chrono::year_month_day date{sys_days(days(number - cycles * days_per_cycle))};
  return {static_cast<int>(date.year()) + cycles * years_per_cycle, static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day())};
}

std::int64_t CivilDay::number() const {
  constexpr std::int64_t most = 1'000'000'000;
  const std::int64_t bounded = std::clamp(year, -most, most), cycles = floor_div(bounded, years_per_cycle);
  const auto first = std::chrono::year(static_cast<int>(bounded - cycles * years_per_cycle)) / static_cast<int>(std::clamp<std::int64_t>(month, 1, 12)) / 1;
  return sys_days(first).time_since_epoch().count() + cycles * days_per_cycle + std::clamp(day, -most, most) - 1;
}

bool CivilDay::exists() const { return month >= 1 && month <= 12 && day >= 1 && (day <= 28 || (day <= 31 && of_number(number()).day == day)); }
int CivilDay::weekday() const { return static_cast<int>((number() % 7 + 10) % 7) + 1; }
Datum CivilDay::datum() const { return Datum::of_items({Datum::of_int(year), Datum::of_int(month), Datum::of_int(day)}); }

std::optional<Datum> time_of(std::int64_t utc_seconds, std::int64_t nanosecond, std::string_view zone) {
  std::int64_t at_ns = 0;
  if (__builtin_mul_overflow(utc_seconds, ns_per_s, &at_ns) || __builtin_add_overflow(at_ns, nanosecond, &at_ns)) return std::nullopt;
  return Datum::of_items({Datum::of_int(at_ns), Datum::of_text(zone)});
}

std::string iso_of(const types::Type* type, const Datum& value) {
  if (is_day(type)) return iso_day(value.items[0].integer, value.items[1].integer, value.items[2].integer);
  const std::int64_t at_ns = value.items[0].integer, at_s = floor_div(at_ns, ns_per_s), ns = at_ns - at_s * ns_per_s;
  const std::string_view zone = value.items[1].text.view();
  const auto known = calendar::Zone::find(zone);
  const std::int64_t ahead_s = known ? known->at(at_s).offset_s : 0, local_s = at_s + ahead_s;
  const std::int64_t day = floor_div(local_s, seconds_per_day), second = local_s - day * seconds_per_day;
  const std::chrono::year_month_day date{sys_days(days(day))};
  std::string text = iso_day(static_cast<int>(date.year()), static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day())) +
                     fmt::format("T{:02}:{:02}:{:02}", second / 3600, second / 60 % 60, second % 60);
  if (ns) {
    text += fmt::format(".{:09}", ns);
    text.erase(text.find_last_not_of('0') + 1);
  }
  if (zone == "UTC" || !known) return text + "Z";
  return text + iso_offset(ahead_s);
}

std::string iso_offset(std::int64_t ahead_s) {
  const std::int64_t seconds = std::abs(ahead_s);
  return fmt::format("{}{:02}:{:02}", ahead_s < 0 ? '-' : '+', seconds / 3600, seconds / 60 % 60) + (seconds % 60 ? fmt::format(":{:02}", seconds % 60) : "");
}

std::optional<CivilDay> read_iso_day(std::string_view text) {
  IsoReader in{text};
  CivilDay day{};
  if (!in.number(4, 9999, day.year) || !in.take('-') || !in.number(2, 12, day.month) || !in.take('-') || !in.number(2, 31, day.day)) return std::nullopt;
  return in.left.empty() && day.exists() ? std::optional(day) : std::nullopt;
}

std::optional<Datum> moment_of(const types::Type* type, std::string_view text) {
  if (!is_day(type)) return read_iso_time(text);
  const std::optional<CivilDay> day = read_iso_day(text);
  return day ? std::optional(day->datum()) : std::nullopt;
}

std::optional<Datum> read_iso_time(std::string_view text) {
  constexpr std::size_t day_bytes = 10;
  const std::optional<CivilDay> date = read_iso_day(text.substr(0, day_bytes));
  if (!date) return std::nullopt;
  IsoReader in{text.substr(day_bytes)};
  std::int64_t hour = 0, minute = 0, second = 0, ns = 0;
  if (!in.take('T') || !in.number(2, 23, hour) || !in.take(':') || !in.number(2, 59, minute) || !in.take(':') || !in.number(2, 60, second)) return std::nullopt;
  if (second == 60 && minute % 15 != 14) return std::nullopt;      // a leap second ends a day of UTC, and zones differ by quarters of an hour
  if (in.take('.')) {
    const std::size_t digits = std::min(in.left.find_first_not_of("0123456789"), in.left.size());
    if (digits == 0 || digits > 9 || !in.number(digits, ns_per_s, ns)) return std::nullopt;
    for (std::size_t i = digits; i < 9; ++i) ns *= 10;
  }
  std::string zone = "UTC";
  std::int64_t ahead_s = 0;
  if (!in.take('Z')) {
    zone = in.left;
    const bool is_behind = in.take('-');
    std::int64_t hours = 0, minutes = 0, seconds = 0;
    if ((!is_behind && !in.take('+')) || !in.number(2, 23, hours) || !in.take(':') || !in.number(2, 59, minutes)) return std::nullopt;
    if (in.take(':') && !in.number(2, 59, seconds)) return std::nullopt;
    ahead_s = (is_behind ? -1 : 1) * (3600 * hours + 60 * minutes + seconds);
  }
  const std::int64_t at_s = date->number() * seconds_per_day + 3600 * hour + 60 * minute + second - ahead_s;
  return in.left.empty() ? time_of(at_s, ns, zone) : std::nullopt;
}

std::optional<Datum> iso_moment_of(const types::Type* type, std::string_view text) {
  if (auto exact = moment_of(type, text); exact || text.size() < 10 || text.size() > 48 || text[4] != '-' || is_day(type)) return exact;
  std::string whole = std::string(text) + (text.size() == 10 ? "T00:00" : "");
  if (whole[10] == ' ') whole[10] = 'T';
  if (whole.size() >= 16 && whole[16] != ':') whole.insert(16, ":00");
  if (whole.ends_with("+00")) whole.resize(whole.size() - 3);
  const std::size_t zone = whole.find_first_of("Z+-", 11);
  return moment_of(type, whole + (zone == std::string::npos ? "Z" : zone + 3 == whole.size() ? ":00" : ""));
}

}  // namespace m31::data
