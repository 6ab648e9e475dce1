#include "runtime/sidecars/plugins/db/text_cells.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "kernel/base/strings.h"
#include "kernel/data/moment.h"

namespace m31::db {
namespace {

using data::ColumnKind;
using formats::ColumnBuilder;

constexpr std::int64_t second_ns = 1'000'000'000, day_ns = data::seconds_per_day * second_ns;

bool take_prefix(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

// Returns the number of digits, of which it takes at most 18.
std::size_t take_digits(std::string_view& text, std::int64_t& number) {
  std::size_t count = 0;
  for (number = 0; count < std::min(text.size(), 18UZ) && is_ascii_digit(text[count]); ++count)
    number = number * 10 + (text[count] - '0');
  text.remove_prefix(count);
  return count;
}

std::optional<std::int64_t> take_day(std::string_view& text) {
  data::CivilDay day{};
  const std::size_t year_digits = take_digits(text, day.year);
  const bool is_day = year_digits >= 4 && year_digits <= 6 && take_prefix(text, "-") &&
                      take_digits(text, day.month) == 2 && take_prefix(text, "-") && take_digits(text, day.day) == 2;
  return is_day && day.exists() ? std::optional(day.number()) : std::nullopt;
}

// Takes "+01", "10:30" or "-100:30:00.5", and returns nanoseconds.
std::optional<__int128> take_clock(std::string_view& text) {
  const int sign = take_prefix(text, "-") ? -1 : 1;
  if (sign > 0) take_prefix(text, "+");
  std::int64_t hours = 0, minutes = 0, seconds = 0, fraction = 0;
  if (take_digits(text, hours) == 0 || (take_prefix(text, ":") && take_digits(text, minutes) != 2) ||
      (take_prefix(text, ":") && take_digits(text, seconds) != 2))
    return std::nullopt;
  std::size_t places = take_prefix(text, ".") ? take_digits(text, fraction) : 9;
  if (places > 9 || minutes > 59 || seconds > 59) return std::nullopt;
  for (; places < 9; ++places) fraction *= 10;
  return sign * (((__int128{hours} * 60 + minutes) * 60 + seconds) * second_ns + fraction);
}

bool add_decimal(std::string_view text, ColumnKind kind, ColumnBuilder& to) {
  const std::string_view digits = text.substr(text.starts_with('-') ? 1 : 0);
  const std::size_t point = std::min(digits.find('.'), digits.size()),
                    scale = digits.size() - point - (point < digits.size());
  unsigned __int128 number = 0;
  for (std::size_t i = 0; i < digits.size(); ++i) {
    if (i != point && !is_ascii_digit(digits[i])) return false;
    if (i != point) number = number * 10 + (digits[i] - '0');
  }
  if (point == 0) return false;
  if (text.starts_with('-')) number = -number;
  if (scale > 0) kind = ColumnKind::decimal;
  if (point + scale > 38)
    to.add_row(ColumnKind::long_decimal).add_text(text);
  else if (point + scale > 18)
    to.add_row(kind, scale + ColumnBuilder::wide_decimal).add(number);
  else
    to.add_row(kind, scale).add(static_cast<std::int64_t>(number));
  return true;
}

bool add_real(std::string_view text, ColumnBuilder& to) {
  const auto number = whole_number<double>(text);
  if (number) to.add_row(ColumnKind::real).add(*number);
  return number.has_value();
}

bool add_date(std::string_view text, ColumnBuilder& to) {
  const auto day = take_prefix(text, "infinity")    ? INT32_MAX
                   : take_prefix(text, "-infinity") ? INT32_MIN
                                                    : take_day(text);
  if (!day || !text.empty()) return false;
  to.add_row(ColumnKind::date).add(static_cast<std::int32_t>(*day));
  return true;
}

bool add_time(std::string_view text, bool has_zone, ColumnBuilder& to) {
  if (text.ends_with("infinity")) return add_date(text, to);
  const auto day = take_day(text);
  const auto clock = take_prefix(text, " ") || take_prefix(text, "T") ? take_clock(text) : 0;
  has_zone = has_zone || !text.empty();
  const auto offset = text.starts_with('+') || text.starts_with('-') ? take_clock(text) : 0;
  if (!day || !clock || !offset || *offset >= day_ns || *clock > day_ns || (!text.empty() && text != "Z")) return false;
  const auto in_day_ns = static_cast<std::int64_t>(*clock - *offset);
  // Nanoseconds cannot count up to the year 9999, which often marks an open end.
  const std::int64_t unit_ns = in_day_ns % 1000 == 0 ? 1000 : 1;
  const __int128 units = __int128{*day} * (day_ns / unit_ns) + in_day_ns / unit_ns;
  if (units != static_cast<std::int64_t>(units)) return false;
  to.add_row(ColumnKind::zoned_time, second_ns / unit_ns, has_zone ? "UTC" : "").add(static_cast<std::int64_t>(units));
  return true;
}

// Months and years have no fixed length, so an interval with those stays text.
bool add_duration(std::string_view text, Kind kind, ColumnBuilder& to) {
  std::optional<std::int32_t> days = 0;
  if (text.contains(" day")) {
    days = whole_number<std::int32_t>(take_part(text, ' '));
    if (!take_part(text, ' ').starts_with("day")) return false;
  } else if (!text.contains(':')) {
    return false;
  }
  const auto clock = text.empty() ? 0 : take_clock(text);
  if (!days || !clock || !text.empty()) return false;
  const __int128 ns = __int128{*days} * day_ns + *clock;
  if (ns != static_cast<std::int64_t>(ns)) return false;
  const bool is_in_day = kind == Kind::time_of_day && ns >= 0 && ns < day_ns;
  to.add_row(is_in_day ? ColumnKind::time_of_day : ColumnKind::duration).add(static_cast<std::int64_t>(ns));
  return true;
}

// REQUIRES: the text begins with a brace.
void take_array(std::string_view& text, Kind item, unsigned levels_left, ColumnBuilder& to) {
  ColumnBuilder::Part& list = to.add_row(ColumnKind::list);
  list.fields.resize(1);
  ColumnBuilder& items = list.fields[0];
  text.remove_prefix(1);
  for (std::string value; !text.empty() && !take_prefix(text, "}"); take_prefix(text, ",")) {
    if (text.starts_with('{') && levels_left > 0) {
      take_array(text, item, levels_left - 1, items);
      continue;
    }
    const std::string_view endings = take_prefix(text, "\"") ? "\"" : ",}";
    for (value.clear(); !text.empty() && !endings.contains(text[0]); text.remove_prefix(1)) {
      if (text.size() > 1) take_prefix(text, "\\");
      value += text[0];
    }
    if (!take_prefix(text, "\"") && value == "NULL")
      items.add_row(ColumnKind::none);
    else if (item == Kind::bytes)
      add_escaped_bytes(value, items);
    else
      add_text_cell(value, item, Kind::text, items);
  }
  list.add(static_cast<std::uint32_t>(items.rows()));
}

bool add_typed_cell(std::string_view text, Kind kind, Kind item, ColumnBuilder& to) {
  constexpr unsigned array_levels_max = 6;
  switch (kind) {
    case Kind::boolean:
      if (text.size() == 1 && std::string_view("tf10").contains(text[0])) {
        to.add_row(ColumnKind::boolean).add(text[0] == 't' || text[0] == '1');
        return true;
      }
      [[fallthrough]];  // MySQL's BOOLEAN is any small integer.
    case Kind::integer:
      if (const auto number = whole_number<std::int64_t>(text)) {
        to.add_row(ColumnKind::integer).add(*number);
        return true;
      }
      return add_decimal(text, ColumnKind::integer, to);
    case Kind::decimal:
      return add_decimal(text, ColumnKind::decimal, to) || add_real(text, to);
    case Kind::real:
      return add_real(text, to);
    case Kind::date:
      return add_date(text, to);
    case Kind::clock:
    case Kind::time:
      return add_time(text, kind == Kind::time, to);
    case Kind::time_of_day:
    case Kind::duration:
      return add_duration(text, kind, to);
    case Kind::bytes:
    case Kind::json:
      to.add_row(kind == Kind::json ? ColumnKind::json : ColumnKind::bytes).add_text(text);
      return true;
    case Kind::list:
      if (!text.starts_with('{')) return false;  // A list cannot have other bounds.
      take_array(text, item, array_levels_max, to);
      return true;
    default:
      return false;
  }
}

}  // namespace

void add_text_cell(std::string_view text, Kind kind, Kind item, ColumnBuilder& to) {
  if (!add_typed_cell(text, kind, item, to)) to.add_row(ColumnKind::text).add_text(text);
}

void add_escaped_bytes(std::string_view text, ColumnBuilder& to) {
  std::string bytes;
  for (std::size_t at = 2; at + 1 < text.size(); at += 2)
    bytes += static_cast<char>(hex_digit(text[at]) << 4 | hex_digit(text[at + 1]));
  to.add_row(ColumnKind::bytes).add_text(bytes);
}

}  // namespace m31::db
