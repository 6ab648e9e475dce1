#include "kernel/calendar/zone.h"

#include <algorithm>
#include <bit>
#include <chrono>
#include <cstdio>
#include <cstring>

#include "kernel/calendar/zone_table.h"

namespace m31::calendar {
namespace {

constexpr std::int64_t day_s = 86'400;

template <class Word = std::uint32_t>
Word big_endian(const char* at) {
  Word word;
  std::memcpy(&word, at, sizeof word);
  return std::byteswap(word);
}

struct Parts {                       // of TZif data
  std::uint32_t time_count, type_count, char_count;
  const char *times, *indices, *types, *chars;
  std::string_view rule;             // the POSIX TZ text
};

Parts parts_of(std::string_view data) {
  Parts parts;
  const std::uint32_t isut = big_endian(data.data() + 20), isstd = big_endian(data.data() + 24);
  const std::uint32_t leap = big_endian(data.data() + 28);
  parts.time_count = big_endian(data.data() + 32);
  parts.type_count = big_endian(data.data() + 36);
  parts.char_count = big_endian(data.data() + 40);
  parts.times = data.data() + 44;
  parts.indices = parts.times + 8 * std::size_t{parts.time_count};
  parts.types = parts.indices + parts.time_count;
  parts.chars = parts.types + 6 * std::size_t{parts.type_count};
  const auto after = static_cast<std::size_t>(parts.chars - data.data()) + parts.char_count + 12 * std::size_t{leap} + isstd + isut;
  parts.rule = data.substr(after + 1, data.size() - after - 2);   // between two line ends
  return parts;
}

LocalTime type_at(const Parts& parts, std::uint32_t index) {
  const char* type = parts.types + 6 * std::size_t{index};
  return {static_cast<std::int32_t>(big_endian(type)), type[4] != 0, parts.chars + static_cast<unsigned char>(type[5])};
}

// ---- the rule after the last change: "CET-1CEST,M3.5.0,M10.5.0/3" ----
struct Change {
  char kind = 'M';                   // M month.week.day, J day 1..365 without 29 February, 0 day 0..365
  int month = 3, week = 2, day = 0;
  std::int64_t time_s = 7200;
};
struct Rule {
  std::string standard, summer;
  std::int64_t standard_s = 0, summer_s = 0;
  bool has_summer = false;
  Change begin, end{.month = 11, .week = 1};   // where none are named, those of the USA, as in the C library
};

class RuleReader {
 public:
  explicit RuleReader(std::string_view text) : text_(text) {}
  Rule read() {
    Rule rule;
    rule.standard = name();
    rule.standard_s = -seconds();
    if (text_.empty()) return rule;
    rule.has_summer = true;
    rule.summer = name();
    rule.summer_s = text_.empty() || text_[0] == ',' ? rule.standard_s + 3600 : -seconds();
    if (take(',')) rule.begin = change();
    if (take(',')) rule.end = change();
    return rule;
  }
  bool is_valid() const { return is_valid_ && text_.empty(); }   // after read()

 private:
  bool take(char c) {
    if (text_.empty() || text_[0] != c) return false;
    text_.remove_prefix(1);
    return true;
  }
  std::string name() {
    std::size_t size = 0;
    if (take('<')) {
      size = std::min(text_.find('>'), text_.size());
      std::string found(text_.substr(0, size));
      text_.remove_prefix(std::min(size + 1, text_.size()));
      return found;
    }
    while (size < text_.size() && ((text_[size] | 32) >= 'a' && (text_[size] | 32) <= 'z')) ++size;
    is_valid_ &= size >= 3;
    std::string found(text_.substr(0, size));
    text_.remove_prefix(size);
    return found;
  }
  int number() {
    int value = 0;
    is_valid_ &= !text_.empty() && text_[0] >= '0' && text_[0] <= '9';
    while (!text_.empty() && text_[0] >= '0' && text_[0] <= '9') {
      value = std::min(value * 10 + (text_[0] - '0'), 100'000);
      text_.remove_prefix(1);
    }
    return value;
  }
  std::int64_t seconds() {
    const bool negative = take('-');
    if (!negative) take('+');
    std::int64_t total = std::int64_t{number()} * 3600;
    if (take(':')) total += number() * 60;
    if (take(':')) total += number();
    return negative ? -total : total;
  }
  Change change() {
    Change made;
    if (take('M')) {
      const int month = number();
      made.month = std::clamp(month, 1, 12);
      take('.');
      made.week = number();
      take('.');
      made.day = number();
      is_valid_ &= month == made.month && made.week >= 1 && made.week <= 5 && made.day <= 6;
    } else {
      made.kind = take('J') ? 'J' : '0';
      made.day = number();
    }
    if (take('/')) made.time_s = seconds();
    return made;
  }
  std::string_view text_;
  bool is_valid_ = true;
};

// Seconds of the wall clock, in the year.
std::int64_t local_change(const Change& change, std::chrono::year year) {
  using std::chrono::sys_days;
  sys_days date = year / std::chrono::January / 1;
  if (change.kind == 'M') {
    const auto month = year / change.month;
    const std::chrono::weekday weekday(static_cast<unsigned>(change.day));
    date = change.week == 5 ? sys_days(month / weekday[std::chrono::last])
                            : sys_days(month / weekday[static_cast<unsigned>(change.week)]);
  } else {
    date += std::chrono::days(change.kind == 'J' ? change.day - 1 + (year.is_leap() && change.day >= 60) : change.day);
  }
  return date.time_since_epoch().count() * day_s + change.time_s;
}

LocalTime by_rule(std::string_view text, std::int64_t utc_s) {
  const Rule rule = RuleReader(text).read();
  const LocalTime standard{static_cast<std::int32_t>(rule.standard_s), false, rule.standard};
  if (!rule.has_summer) return standard;
  utc_s %= 146'097 * day_s;  // The calendar repeats every 400 years, and the years of std::chrono end at 32767.
  const std::chrono::sys_seconds local{std::chrono::seconds(utc_s + rule.standard_s)};
  const std::chrono::year year = std::chrono::year_month_day(std::chrono::floor<std::chrono::days>(local)).year();
  const std::int64_t begin = local_change(rule.begin, year) - rule.standard_s, end = local_change(rule.end, year) - rule.summer_s;
  const bool summer = begin < end ? begin <= utc_s && utc_s < end : !(end <= utc_s && utc_s < begin);
  return summer ? LocalTime{static_cast<std::int32_t>(rule.summer_s), true, rule.summer} : standard;
}

// As TZ may hold one. Not "UTC+2", which people write for east of Greenwich and POSIX takes for west.
bool is_posix_rule(std::string_view text) {
  RuleReader reader(text);
  const Rule rule = reader.read();
  const auto is_named = [&](std::string_view name) { return std::ranges::equal(text.substr(0, 3), name, {}, [](char c) { return c | 32; }); };
  return reader.is_valid() && std::abs(rule.standard_s) < day_s && std::abs(rule.summer_s) < day_s &&
         (rule.standard_s == 0 || !(is_named("utc") || is_named("gmt")));
}

// "+05:30", "-08", "+0530", "+00:53:28": seconds.
std::optional<std::int32_t> fixed_distance(std::string_view text) {
  if (text.size() < 3 || (text[0] != '+' && text[0] != '-')) return std::nullopt;
  std::string digits;
  for (std::size_t i = 1; i < text.size(); ++i) {
    if (text[i] == ':' && (i == 3 || (i == 6 && text[3] == ':' && text.size() == 9))) continue;
    if (text[i] < '0' || text[i] > '9') return std::nullopt;
    digits += text[i];
  }
  if (digits.size() != 2 && digits.size() != 4 && digits.size() != 6) return std::nullopt;
  digits.resize(6, '0');
  const auto pair_at = [&](std::size_t at) { return (digits[at] - '0') * 10 + digits[at + 1] - '0'; };
  const int hours = pair_at(0), minutes = pair_at(2), seconds = pair_at(4);
  if (hours > 23 || minutes > 59 || seconds > 59) return std::nullopt;
  return (text[0] == '-' ? -1 : 1) * (hours * 3600 + minutes * 60 + seconds);
}

}  // namespace

std::optional<Zone> Zone::find(std::string_view name) {
  Zone zone;
  zone.name_ = name;
  if (name == "UTC" || name == "Z") {
    zone.name_ = "UTC";
    return zone;
  }
  if (auto fixed = fixed_distance(name)) {
    zone.fixed_s_ = *fixed;
    return zone;
  }
  const ZoneName* end = zone_names + zone_count;
  const ZoneName* found = std::lower_bound(zone_names, end, name, [](const ZoneName& a, std::string_view b) { return a.name < b; });
  if (found == end || found->name != name) {
    zone.is_rule_ = true;
    return is_posix_rule(name) ? std::optional(zone) : std::nullopt;
  }
  zone.data_ = {zone_bytes + found->at, found->size_bytes};
  return zone;
}

LocalTime Zone::at(std::int64_t utc_s) const {
  if (is_rule_) return by_rule(name_, utc_s);
  if (data_.empty()) return {fixed_s_, false, name_};
  const Parts parts = parts_of(data_);
  std::uint32_t low = 0, high = parts.time_count;                  // the first change behind utc_s
  while (low < high) {
    const std::uint32_t middle = low + (high - low) / 2;
    if (big_endian<std::int64_t>(parts.times + 8 * std::size_t{middle}) <= utc_s) low = middle + 1;
    else high = middle;
  }
  if (low == parts.time_count && !parts.rule.empty()) return by_rule(parts.rule, utc_s);
  return type_at(parts, low ? static_cast<unsigned char>(parts.indices[low - 1]) : 0);
}

std::int32_t Zone::offset_of_local(std::int64_t local_s) const {
  const std::int32_t before = at(local_s - day_s).offset_s, after = at(local_s + day_s).offset_s;
  if (before == after) return before;
  if (at(local_s - before).offset_s == before) return before;
  return at(local_s - after).offset_s == after ? after : before;
}

}  // namespace m31::calendar
