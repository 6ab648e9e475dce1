#include "kernel/data/moment_spelling.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "kernel/base/utf8.h"

namespace m31::data {
namespace {

constexpr std::string_view month_names[] = {"january", "february", "march",     "april",   "may",      "june",
                                            "july",    "august",   "september", "october", "november", "december"};
constexpr std::string_view weekday_names[] = {"monday", "tuesday",  "wednesday", "thursday",
                                              "friday", "saturday", "sunday"};

bool starts_name(std::string_view word, std::string_view lower_name) {
  return word.size() <= lower_name.size() &&
         std::ranges::equal(word, lower_name.substr(0, word.size()), {}, [](char c) { return c | 0x20; });
}

int number_of_name(std::string_view word, std::span<const std::string_view> names) {
  for (std::size_t i = 0; word.size() >= 3 && i < names.size(); ++i)
    if ((word[0] | 0x20) == names[i][0] && starts_name(word, names[i])) return static_cast<int>(i) + 1;
  return 0;
}

class SpellingReader {
 public:
  explicit SpellingReader(std::string_view text) : left_(text) {}

  std::optional<SpeltMoment> read() {
    made_.weekday = weekday_number(word());
    if (made_.weekday != 0) {
      left_.remove_prefix(word().size());
      skip("., ");
    }
    if (!(digits() > 0 ? read_from_number() : read_from_month())) return std::nullopt;
    if (!left_.empty() && !made_.has_time) {
      if (!take("T") && !take(":") && !skip(", ")) return std::nullopt;
      take("at ");
      if (!read_time()) return std::nullopt;
    }
    return left_.empty() ? std::optional(made_) : std::nullopt;
  }

 private:
  using Form = SpeltMoment::Form;

  std::size_t digits() const {
    return std::ranges::find_if(left_, [](char c) { return c < '0' || c > '9'; }) - left_.begin();
  }
  std::string_view word() const {
    return {left_.begin(), std::ranges::find_if(left_, [](char c) { return (c | 0x20) < 'a' || (c | 0x20) > 'z'; })};
  }
  bool take(std::string_view text) {
    if (!left_.starts_with(text)) return false;
    left_.remove_prefix(text.size());
    return true;
  }
  bool take_word(std::string_view lower_word) {
    return word().size() == lower_word.size() && starts_name(word(), lower_word) && take(word());
  }
  bool skip(std::string_view letters) {
    const std::size_t count = std::min(left_.find_first_not_of(letters), left_.size());
    left_.remove_prefix(count);
    return count > 0;
  }
  int take_digits(std::size_t count) {
    int value = 0;
    for (const char c : left_.substr(0, count)) value = 10 * value + (c - '0');
    left_.remove_prefix(count);
    return value;
  }
  bool number(std::size_t least, std::size_t most, int& value) {
    if (digits() < least || digits() > most) return false;
    value = take_digits(digits());
    return true;
  }
  bool month_name() { return (made_.second = month_number(word())) != 0 && take(word()); }
  bool ordinal() { return take_word("st") || take_word("nd") || take_word("rd") || take_word("th"); }
  bool year() {
    made_.has_short_year = digits() == 2;
    if (digits() == 3 || !number(2, 4, made_.year)) return false;
    if (made_.has_short_year) made_.year += made_.year < 69 ? 2000 : 1900;  // POSIX divides the centuries here.
    return true;
  }

  bool read_from_number() {
    if (digits() == 8) {
      made_.form = Form::compact;
      made_.year = take_digits(4);
      made_.second = take_digits(2);
      made_.first = take_digits(2);
      return true;
    }
    const bool is_year_first = digits() == 4;
    if (!(is_year_first ? year() : number(1, 2, made_.first))) return false;
    ordinal();
    const std::string_view mark = left_.substr(0, 1);
    skip("-/. ");
    if (month_name()) {
      skip("-/., ");
      return is_year_first ? number(1, 2, made_.first) : year();
    }
    if ((mark != "-" && mark != "/" && mark != ".") || !number(1, 2, made_.second) || !take(mark)) return false;
    take(" ");
    if (is_year_first) return number(1, 2, made_.first);
    made_.form = mark == "/" ? Form::slashes : mark == "-" ? Form::dashes : Form::dots;
    return year();
  }

  bool read_from_month() {
    if (!month_name() || !skip("-/. ") || !number(1, 2, made_.first)) return false;
    ordinal();
    if (!skip("-/, ")) return false;
    // `date` and ctime put the time before the year.
    if (digits() < left_.size() && left_[digits()] == ':') {
      if (!read_time()) return false;
      skip(" ");
    }
    return year();
  }

  bool read_time() {
    int hour = 0, minute = 0, second = 0;
    if (!number(1, 2, hour) || !take(":") || !number(2, 2, minute)) return false;
    if (take(":") && (!number(2, 2, second) || !read_fraction())) return false;
    skip_blank();
    if (const bool is_am = take_word("am"); is_am || take_word("pm")) {
      if (hour < 1 || hour > 12) return false;
      hour = hour % 12 + (is_am ? 0 : 12);
      skip_blank();
    }
    made_.has_time = true;
    made_.second_of_day = 3600 * hour + 60 * minute + second;
    return hour < 24 && minute < 60 && second < 60 && read_offset();
  }

  // Recent versions of ICU put a narrow no-break space before AM and PM.
  bool skip_blank() { return skip(" ") || take("\u202f"); }

  bool read_fraction() {
    if (!take(".") && !take(",")) return true;
    const std::size_t count = digits();
    if (!number(1, 9, made_.nanosecond)) return false;
    for (std::size_t i = count; i < 9; ++i) made_.nanosecond *= 10;
    return true;
  }

  bool read_offset() {
    made_.has_zone = take_word("z");
    if (made_.has_zone) return true;
    made_.has_zone = take_word("utc") || take_word("gmt");
    const bool is_behind = take("-");
    if (!is_behind && !take("+")) return true;
    if (digits() != 2 && digits() != 4 && digits() != 6) return false;
    const int hours = take_digits(2);
    int minutes = 0, seconds = 0;
    if (digits() == 4)
      minutes = take_digits(2);
    else if ((take(":") || digits() > 0) && !number(2, 2, minutes))
      return false;
    if ((take(":") || digits() > 0) && !number(2, 2, seconds)) return false;
    made_.has_zone = true;
    made_.offset_s = (is_behind ? -1 : 1) * (3600 * hours + 60 * minutes + seconds);
    take(" UTC");  // Go prints the name after the offset.
    return hours < 24 && minutes < 60 && seconds < 60;
  }

  std::string_view left_;
  SpeltMoment made_;
};

DayOrder own_order(const SpeltMoment& spelt, DayOrder order) {
  DayOrderVote vote;
  vote.add(spelt);
  return order == DayOrder::unknown ? vote.order() : order;
}

}  // namespace

int month_number(std::string_view name) { return number_of_name(name, month_names); }
int weekday_number(std::string_view name) { return number_of_name(name, weekday_names); }

std::optional<SpeltMoment> SpeltMoment::of(std::string_view text) {
  constexpr std::size_t bytes_min = 6, bytes_max = 72;
  if (text.size() < bytes_min || text.size() > bytes_max) return std::nullopt;
  return SpellingReader(words::trim(text)).read();
}

std::optional<CivilDay> SpeltMoment::civil_day(DayOrder order) const {
  if (is_open() && order == DayOrder::unknown && first != second) return std::nullopt;
  const bool is_swapped = is_open() && order == DayOrder::month_first;
  const CivilDay found{year, is_swapped ? first : second, is_swapped ? second : first};
  if (!found.exists() || (weekday != 0 && weekday != found.weekday())) return std::nullopt;
  return found;
}

std::optional<Datum> SpeltMoment::day(DayOrder order) const { return civil_day(order).transform(&CivilDay::datum); }

std::optional<Datum> SpeltMoment::as(const types::Type* type, DayOrder order) const {
  if (!is_time(type)) return has_time ? std::nullopt : day(order);
  const std::optional<CivilDay> date = civil_day(order);
  if (!date) return std::nullopt;
  return time_of(date->number() * seconds_per_day + second_of_day - offset_s.value_or(0), nanosecond,
                 offset_s ? iso_offset(*offset_s) : "UTC");
}

void DayOrderVote::add(const SpeltMoment& cell) {
  if (!cell.is_open()) return;
  needs_day_first_ = needs_day_first_ || (cell.first > 12 && cell.second <= 12);
  needs_month_first_ = needs_month_first_ || (cell.second > 12 && cell.first <= 12);
  (cell.form == SpeltMoment::Form::dots ? has_dots_ : has_others_) = true;
}

DayOrder DayOrderVote::order() const {
  if (is_split()) return DayOrder::unknown;
  if (needs_month_first_) return DayOrder::month_first;
  // Every country that writes dates with dots puts the day first.
  return needs_day_first_ || (has_dots_ && !has_others_) ? DayOrder::day_first : DayOrder::unknown;
}

std::optional<Datum> read_moment(const types::Type* type, std::string_view text, DayOrder order) {
  if (auto iso = iso_moment_of(type, text)) return iso;
  const auto spelt = SpeltMoment::of(text);
  return spelt ? spelt->as(type, own_order(*spelt, order)) : std::nullopt;
}

std::string moment_advice(const types::Type* type, std::string_view text, DayOrder order) {
  const auto spelt = SpeltMoment::of(text);
  if (!spelt) {
    const std::string layout = guess_layout(text);
    return layout.empty() ? "" : fmt::format("; time.parseAs(text, \"{}\") reads this string", layout);
  }
  if (spelt->civil_day(own_order(*spelt, order)))
    return is_time(type) ? "; a time.Time must be between the years 1677 and 2262"
                         : "; it has a time of day, so its type is time.Time";
  if (!spelt->civil_day(DayOrder::day_first) && !spelt->civil_day(DayOrder::month_first)) return {};
  if (order == DayOrder::unknown)
    return "; the column does not show whether the day or the month comes first: add `dayFirst: True` or "
           "`dayFirst: False`";
  return fmt::format("; the {} comes first in this column", order == DayOrder::day_first ? "day" : "month");
}

}  // namespace m31::data
