#include "kernel/words/streams/column_block.h"

#include <chrono>

#include "kernel/data/moment.h"

namespace m31::words {
namespace {

constexpr std::size_t spelt_day_bytes = 10, spelt_time_bytes = 19;

// Returns a number that is too large for any part of a date if they are not digits.
unsigned two_digits_at(std::string_view text, std::size_t at) {
  const unsigned first = static_cast<unsigned char>(text[at] - '0'),
                 second = static_cast<unsigned char>(text[at + 1] - '0');
  return first <= 9 && second <= 9 ? 10 * first + second : 100;
}

std::uint64_t word_of_second(std::int64_t day, std::int64_t second_of_day) {
  constexpr std::int64_t days_max = 106'000, ns_per_s = 1'000'000'000;  // A time has about 292 years on each side.
  if (day < -days_max || day > days_max) return code::odd_word;
  return static_cast<std::uint64_t>((day * data::seconds_per_day + second_of_day) * ns_per_s);
}

}  // namespace

std::uint64_t word_of_spelt_day(std::string_view text) {
  if (text.size() != spelt_day_bytes || text[4] != '-' || text[7] != '-') return code::odd_word;
  const unsigned century = two_digits_at(text, 0), year = two_digits_at(text, 2);
  const std::chrono::year_month_day date{std::chrono::year(static_cast<int>(100 * century + year)),
                                         std::chrono::month(two_digits_at(text, 5)),
                                         std::chrono::day(two_digits_at(text, 8))};
  if (century < 10 || century > 99 || year > 99 || !date.ok()) return code::odd_word;
  return static_cast<std::uint64_t>(std::chrono::sys_days(date).time_since_epoch().count());
}

std::uint64_t word_of_spelt_time(std::string_view text) {
  if (text.size() != spelt_time_bytes || (text[10] != ' ' && text[10] != 'T') || text[13] != ':' || text[16] != ':')
    return code::odd_word;
  const unsigned hour = two_digits_at(text, 11), minute = two_digits_at(text, 14), second = two_digits_at(text, 17);
  if (hour > 23 || minute > 59 || second > 59) return code::odd_word;
  return word_of_second(static_cast<std::int64_t>(word_of_spelt_day(text.substr(0, spelt_day_bytes))),
                        (60 * hour + minute) * 60 + second);
}

std::uint64_t word_of_midnight(std::int64_t day) { return word_of_second(day, 0); }

ColumnGuess guess_for(const Cell& cell) {
  using enum code::CellKind;
  for (const code::CellKind kind : {integer, real, boolean, date_text, time_text, text})
    if (const ColumnGuess guess{kind, kind == integer ? cell.format : data::CellFormat{0}};
        word_of(cell, guess) != code::odd_word_of(kind))
      return guess;
  return {};
}

}  // namespace m31::words
