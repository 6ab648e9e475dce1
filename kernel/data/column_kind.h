// What the cells of a column mean. A ColumnSurvey keeps the readings that fit every cell that it has seen, so neither
// their order nor their division into files matters. Its result is a KindOfColumn, by which each cell is then read.
// Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <tuple>

#include "kernel/base/strings.h"
#include "kernel/data/cell_format.h"
#include "kernel/data/figures.h"
#include "kernel/data/moment_spelling.h"

namespace m31::data {

// What is known about a table apart from its cells.
struct Notation {
  char separator = ',';
  std::optional<char> decimal;
  DayOrder order = DayOrder::unknown;
  bool is_formatted = false;  // The numbers of a column may have any signs.
};

// A set of ways to read a cell.
using Readings = std::uint8_t;
inline constexpr Readings with_point = 1, with_comma = 2, day_first = 4, month_first = 8, as_bool = 16;
inline constexpr Readings as_number = with_point | with_comma, as_moment = day_first | month_first;
inline constexpr Readings all_readings = as_number | as_moment | as_bool;

struct KindOfColumn {
  enum class Of : std::uint8_t {
    unknown,   // No cell fits, because the column has not been surveyed.
    empty,     // It has no values.
    number,    // Ints and Floats are one kind.
    regular,   // Dates, times or Bools with one layout. They stay strings, which are cheap and have the right order.
    moment,    // Any other dates or times.
    boolean,   // Bools in several letter cases.
    text,      // It has codes, words or a mixture.
    doubtful,  // Readings with different values remain.
    last = doubtful
  };
  Of of = Of::unknown;
  char decimal = '.';       // It is 0 if no cell has shown one.
  bool has_groups = false;  // A mark between thousands is expected.
  FigureSign sign = no_sign;
  DayOrder order = DayOrder::unknown;
  bool has_time = false;
  std::uint16_t layout = 0;
  Doubt doubt = Doubt::decimal;
  Readings readings = 0;    // All cells of a doubtful column have these.
  bool has_strays = false;  // It is text, although most of its cells are numbers.
  bool is_quoted = false;   // All of its text is in quotes, so NA without them is missing.
  // These are set if a cell such as NA has been seen whose meaning depends on the values that follow.
  bool has_bare_gaps = false, has_quoted_gaps = false;

  auto fields() {
    return std::tie(of, decimal, has_groups, sign, order, has_time, layout, doubt, readings, has_strays, is_quoted,
                    has_bare_gaps, has_quoted_gaps);
  }
  bool operator==(const KindOfColumn&) const = default;

  bool has_bools() const;
  bool is_undecided() const;  // More cells may decide it.
  // Returns a kind that reads all cells that fit this one in the same way, and also those of `later`, if there is one.
  std::optional<KindOfColumn> widened_for(KindOfColumn later) const;
  // Returns whether they may be parts of one column, in files that have different notations.
  bool goes_with(const KindOfColumn& other) const;
};

class ColumnSurvey {
 public:
  // A column with a declared type ignores the cells that have none of the readings of that type.
  explicit ColumnSurvey(Readings wanted = 0) : wanted_(wanted) {}

  void add(std::string_view cell, bool is_quoted, const Notation& notation);
  void merge(const ColumnSurvey& other);
  void forget_counts() { values_ = dates_ = numerals_ = 0; }  // The same cells are about to be added again.

  char shown_decimal() const;  // Returns the only decimal mark that fits, or 0.
  // `of_table` is the decimal mark that the other columns agree on, or 0.
  KindOfColumn kind(const Notation& notation, char of_table = 0) const;

 private:
  Readings add_number(std::string_view cell, const Notation& notation);
  Readings add_moment(std::string_view cell, const Notation& notation);
  void add_layout(std::uint16_t layout);
  std::optional<KindOfColumn> number_kind(const Notation& notation, char of_table) const;
  KindOfColumn moment_kind(const Notation& notation) const;

  Readings wanted_, readings_ = all_readings;
  std::uint64_t values_ = 0, dates_ = 0, numerals_ = 0;
  std::optional<FigureSign> sign_;
  std::optional<std::uint16_t> layout_;
  DayOrderVote vote_;
  bool has_values_ = false, has_bare_values_ = false, has_bare_gaps_ = false, has_quoted_gaps_ = false;
  bool has_points_ = false, has_commas_ = false, has_groups_ = false;
  bool has_times_ = false, has_open_days_ = false, has_short_years_ = false;
};

// Returns the readings of a single cell that is not missing.
Readings readings_of(std::string_view cell);

// Returns whether a cell is missing unless its column is text.
inline bool is_gap(std::string_view cell) {
  return is_missing(cell) || ((cell[0] == ' ' || cell.back() == ' ') && is_missing(without_blanks(cell)));
}

// Strings with the same layout are ordered as the dates or times that they spell, and equal Bools have equal strings.
// These return 0 for any other string.
std::uint16_t layout_of_time_or_bool(std::string_view cell);
inline std::uint16_t layout_of(std::string_view cell) {
  const bool is_day = cell.size() == 10 && cell[4] == '-' && cell[7] == '-' && is_ascii_digit(cell[9]);
  return is_day ? 1 : layout_of_time_or_bool(cell);
}

}  // namespace m31::data
