// Dates and times as people and programs spell them in tables: 2025-9-30, 30.9.2025, 30 Sep 2025, Sep 30, 2025 and
// 9/30/2025, each with an optional time of day and UTC offset. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "kernel/data/moment.h"

namespace m31::data {

enum class DayOrder : std::uint8_t { unknown, day_first, month_first, last = month_first };

// The parts of such a string. In 01/02/2025 they do not say which is the day.
struct SpeltMoment {
  enum class Form : std::uint8_t {
    fixed,    // The year comes first, or the month has a name. `first` is the day.
    slashes,  // 30/9/2025
    dashes,   // 30-9-2025
    dots,     // 30.9.2025
    compact,  // 20250930
  };
  Form form = Form::fixed;
  int year = 0, first = 0, second = 0;
  int weekday = 0;  // Monday is 1. It is 0 if the string has none.
  bool has_short_year = false, has_time = false;
  int second_of_day = 0, nanosecond = 0;
  std::optional<int> offset_s;  // Without one, the time is in UTC.
  bool has_zone = false;        // It ends in an offset, or in Z, UTC or GMT.

  static std::optional<SpeltMoment> of(std::string_view text);

  bool is_open() const { return form != Form::fixed && form != Form::compact; }
  // Versions (3.10.11), sort codes (10-11-12) and numbers look like these, so they are dates only on request.
  bool needs_request() const { return form == Form::compact || (has_short_year && is_open() && form != Form::slashes); }
  // Returns it as a time.Date or time.Time. Returns nothing if there is no such day in this order, if the order matters
  // and is unknown, if a time is wanted as a date, or if time.Time cannot hold it.
  std::optional<Datum> as(const types::Type* type, DayOrder order) const;
  std::optional<CivilDay> civil_day(DayOrder order) const;
  std::optional<Datum> day(DayOrder order) const;  // Returns its time.Date, without the time of day.
};

// Finds the order of day and month that the cells of a column agree on.
class DayOrderVote {
 public:
  void add(const SpeltMoment& cell);
  void merge(const DayOrderVote& other) {
    needs_day_first_ |= other.needs_day_first_;
    needs_month_first_ |= other.needs_month_first_;
    has_dots_ |= other.has_dots_;
    has_others_ |= other.has_others_;
  }
  DayOrder order() const;
  bool is_split() const { return needs_day_first_ && needs_month_first_; }

 private:
  bool needs_day_first_ = false, needs_month_first_ = false, has_dots_ = false, has_others_ = false;
};

// Reads one string in any spelling. If `order` is unknown, the string itself has to settle it.
std::optional<Datum> read_moment(const types::Type* type, std::string_view text, DayOrder order = DayOrder::unknown);

// Explains why read_moment failed and what to try, starting with "; ". It is empty if there is nothing to add.
std::string moment_advice(const types::Type* type, std::string_view text, DayOrder order = DayOrder::unknown);

// Returns a layout for time.parseAs that fits the string, or an empty string.
std::string guess_layout(std::string_view text);

// Returns the number of a month or weekday, from 1, for its English name or abbreviation; otherwise 0.
int month_number(std::string_view name);
int weekday_number(std::string_view name);

}  // namespace m31::data
