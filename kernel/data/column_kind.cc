#include "kernel/data/column_kind.h"

#include <algorithm>

namespace m31::data {
namespace {

using Of = KindOfColumn::Of;

// Once a column is known to be text, this many more other cells end the search for dates and numbers in it.
constexpr std::uint64_t other_cells_max = 1000;
constexpr std::size_t whole_digits_max = 18;  // An Int holds any number with so many.
constexpr std::uint16_t bool_layouts = 0x80;

bool is_small_whole_number(std::string_view cell) {
  return cell.size() <= whole_digits_max && (cell[0] != '0' || cell.size() == 1) &&
         std::ranges::all_of(cell, is_ascii_digit);
}

bool has_valid_iso_day(std::string_view cell) {
  const auto number = [&](std::size_t at) { return 10 * (cell[at] - '0') + (cell[at + 1] - '0'); };
  for (const std::size_t at : {0, 1, 2, 3, 5, 6, 8, 9})
    if (!is_ascii_digit(cell[at])) return false;
  const int month = number(5), day = number(8);
  return month >= 1 && month <= 12 && day >= 1 &&
         (day <= 28 || CivilDay{100 * number(0) + number(2), month, day}.exists());
}

// REQUIRES: the cell has the layout of a date or time.
bool has_usual_iso_clock(std::string_view cell) {
  constexpr std::size_t hour_at = 11, minute_at = 14, second_at = 17;
  const auto is_below = [&](std::size_t at, std::string_view bound) {
    return at + 2 <= cell.size() && is_ascii_digit(cell[at]) && is_ascii_digit(cell[at + 1]) &&
           cell.substr(at, 2) < bound;
  };
  if (cell.size() < hour_at) return true;
  const bool has_seconds = cell.size() >= second_at && cell[second_at - 1] == ':';
  return is_below(hour_at, "24") && is_below(minute_at, "60") && (!has_seconds || is_below(second_at, "60"));
}

KindOfColumn doubtful(Doubt doubt, Readings readings) {
  return {.of = Of::doubtful, .decimal = readings == with_point ? '.' : '\0', .doubt = doubt, .readings = readings};
}

bool may_be_numbers(const KindOfColumn& kind) {
  return kind.of == Of::number || (kind.of == Of::doubtful && kind.doubt == Doubt::decimal);
}
bool may_be_moments(const KindOfColumn& kind) {
  return kind.of == Of::moment || (kind.of == Of::doubtful && kind.doubt == Doubt::day_order);
}

}  // namespace

std::uint16_t layout_of_time_or_bool(std::string_view cell) {
  constexpr std::size_t minute_end = 16, bytes_max = 40;
  if (cell.size() <= 5) {
    constexpr std::string_view bools[] = {"true", "false", "True", "False", "TRUE", "FALSE"};
    const auto* const found = std::ranges::find(bools, cell);
    return found == std::end(bools) ? 0 : static_cast<std::uint16_t>(bool_layouts + (found - bools) / 2);
  }
  if (cell.size() < minute_end || cell.size() > bytes_max || cell[4] != '-' || cell[7] != '-' || cell[13] != ':' ||
      (cell[10] != ' ' && cell[10] != 'T'))
    return 0;
  constexpr std::size_t second_end = 19;
  const int separator = cell[10] == 'T' ? 2 : 3;
  if (cell.size() == second_end && cell[minute_end] == ':') return static_cast<std::uint16_t>(separator);
  // A Z is larger than a digit, so it has to be in the same place.
  if (cell.back() == 'Z') return static_cast<std::uint16_t>(separator | cell.size() << 8);
  std::size_t end = minute_end;
  while (end < cell.size() && (is_ascii_digit(cell[end]) || cell[end] == ':' || cell[end] == '.')) ++end;
  // Other offsets change with daylight saving time.
  constexpr std::string_view zones[] = {"", "+00:00", "+00", " UTC"};
  const auto* const zone = std::ranges::find(zones, cell.substr(end));
  if (zone == std::end(zones)) return 0;
  return static_cast<std::uint16_t>(separator | (zone - zones) << 2);
}

Readings readings_of(std::string_view cell) {
  CellNumber number;
  if (read_number(cell, number) && !cell.contains('.')) return as_number;
  Readings found =
      (read_formatted(cell, '.', number) ? with_point : 0) | (read_formatted(cell, ',', number) ? with_comma : 0);
  if (const auto spelt = found != 0 ? std::nullopt : SpeltMoment::of(cell))
    found = (spelt->civil_day(DayOrder::day_first) ? day_first : 0) |
            (spelt->civil_day(DayOrder::month_first) ? month_first : 0);
  return found;
}

bool KindOfColumn::has_bools() const { return of == Of::boolean || (layout & bool_layouts) != 0; }

bool KindOfColumn::is_undecided() const {
  return of == Of::empty ? has_quoted_gaps : of == Of::doubtful && doubt <= Doubt::day_order;
}

std::optional<KindOfColumn> KindOfColumn::widened_for(KindOfColumn later) const {
  if (of == Of::unknown) return later;
  if (later.of == Of::empty && of != Of::empty) {
    const bool has_gaps = std::exchange(later, *this).has_bare_gaps;
    later.has_bare_gaps |= has_gaps && is_quoted;
    return later;
  }
  later.has_bare_gaps |= has_bare_gaps;
  later.has_quoted_gaps |= has_quoted_gaps;
  if (of == Of::text) std::tie(later.of, later.decimal, later.has_strays) = std::tie(of, decimal, has_strays);
  bool fits = later.of == of;
  if (of == Of::empty || of == Of::text) {
    later.is_quoted &= of == Of::empty || is_quoted;
    fits = later.of == Of::text ? later.is_quoted || !has_bare_gaps : later.of == Of::empty || !has_quoted_gaps;
  } else if (of == Of::number) {
    if (later.decimal == 0) later.decimal = decimal;
    later.has_groups |= has_groups;
    fits = fits && later.sign == sign && (decimal == 0 || later.decimal == decimal);
  } else if (of == Of::moment) {
    if (later.order == DayOrder::unknown) later.order = order;
    fits = fits && (has_time || !later.has_time) && (order == DayOrder::unknown || later.order == order);
    later.has_time = has_time;
  } else {
    later.readings &= readings;
    fits = fits && later.layout == layout && later.doubt == doubt;
  }
  return fits ? std::optional(later) : std::nullopt;
}

bool KindOfColumn::goes_with(const KindOfColumn& other) const {
  if (of == Of::empty || other.of == Of::empty) return true;
  if (may_be_numbers(*this) && may_be_numbers(other)) return of != other.of || sign == other.sign;
  if (may_be_moments(*this) && may_be_moments(other)) return of != other.of || has_time == other.has_time;
  return of == other.of && layout == other.layout && doubt == other.doubt;
}

// ------------------------------------------------------------------------------------------------ the survey
void ColumnSurvey::add(std::string_view cell, bool is_quoted, const Notation& notation) {
  if (is_gap(cell)) {
    has_quoted_gaps_ |= is_quoted;
    has_bare_gaps_ |= !is_quoted && !cell.empty();
    return;
  }
  has_bare_values_ |= !is_quoted;
  if (readings_ == 0 && values_ > 2 * std::max(dates_, numerals_) + other_cells_max) return;
  if ((cell[0] == '0' || cell.size() > whole_digits_max) && is_code(cell)) {
    if (wanted_ != 0) return;
    has_values_ = true;
    readings_ = 0;
    ++values_;
    ++numerals_;
    return;
  }
  Readings found = add_number(cell, notation);
  if (found == 0) found = add_moment(cell, notation);
  if (found == 0 && read_bool(cell)) {
    found = as_bool;
    add_layout(layout_of(cell));
  }
  if (wanted_ != 0 && (found & wanted_) == 0) return;
  has_values_ = true;
  ++values_;
  numerals_ += (found & as_number) != 0 ? 1 : 0;
  dates_ += (found & as_moment) != 0 ? 1 : 0;
  readings_ &= found;
}

Readings ColumnSurvey::add_number(std::string_view cell, const Notation& notation) {
  FigureSign sign = no_sign;
  Readings found = as_number;
  CellNumber number;
  if (is_small_whole_number(cell)) {
    // This is the usual case.
  } else if (cell.size() > 6 && cell[4] == '-' && is_ascii_digit(cell[3]) && is_ascii_digit(cell[5])) {
    return 0;
  } else if (read_number(cell, number) || read_infinity(cell, number)) {
    if (const std::size_t point = cell.find('.'); point != std::string_view::npos) {
      has_points_ = true;
      const bool may_be_groups = (readings_ & with_comma) != 0 && cell.size() >= point + 4;
      if (!may_be_groups || !read_formatted(cell, ',', number)) found = with_point;
    }
  } else {
    found = (read_formatted(cell, '.', number, &sign) ? with_point : 0) |
            (read_formatted(cell, ',', number, &sign) ? with_comma : 0);
    // Where commas separate the cells, 555 123 456 is more likely a telephone number.
    if (found == 0 || (sign == no_sign && notation.separator == ',' && !notation.is_formatted && cell.contains(' ')))
      return 0;
    has_points_ |= cell.contains('.');
    has_commas_ |= cell.contains(',');
    has_groups_ = true;
  }
  sign_ = sign_.value_or(sign) == sign ? sign : any_sign;
  if (notation.decimal) found &= notation.decimal == '.' ? with_point : with_comma;
  return found;
}

Readings ColumnSurvey::add_moment(std::string_view cell, const Notation& notation) {
  if (const std::uint16_t layout = cell.size() > 5 ? layout_of(cell) : 0;
      layout != 0 && has_valid_iso_day(cell) && has_usual_iso_clock(cell)) {
    add_layout(layout);
    has_times_ |= layout > 1;
    return as_moment;
  }
  const auto spelt = SpeltMoment::of(cell);
  // Without its zeros, a date with a short year is more likely a version.
  if (!spelt || (spelt->needs_request() && wanted_ == 0 && cell.size() < 8)) return 0;
  const auto fits = [&](DayOrder order, DayOrder other) { return notation.order != other && spelt->civil_day(order); };
  const Readings found = (fits(DayOrder::day_first, DayOrder::month_first) ? day_first : 0) |
                         (fits(DayOrder::month_first, DayOrder::day_first) ? month_first : 0);
  if (found == 0) return 0;
  add_layout(0);
  vote_.add(*spelt);
  has_times_ |= spelt->has_time;
  has_open_days_ |= spelt->is_open() && spelt->first != spelt->second;
  has_short_years_ |= spelt->needs_request() && wanted_ == 0;
  return found;
}

void ColumnSurvey::add_layout(std::uint16_t layout) { layout_ = layout_.value_or(layout) == layout ? layout : 0; }

void ColumnSurvey::merge(const ColumnSurvey& other) {
  readings_ &= other.readings_;
  values_ += other.values_;
  dates_ += other.dates_;
  numerals_ += other.numerals_;
  if (other.sign_) sign_ = sign_.value_or(*other.sign_) == other.sign_ ? *other.sign_ : any_sign;
  if (other.layout_) add_layout(*other.layout_);
  vote_.merge(other.vote_);
  using S = ColumnSurvey;
  for (const auto flag :
       {&S::has_values_, &S::has_bare_values_, &S::has_bare_gaps_, &S::has_quoted_gaps_, &S::has_points_,
        &S::has_commas_, &S::has_groups_, &S::has_times_, &S::has_open_days_, &S::has_short_years_})
    this->*flag |= other.*flag;
}

// An address such as 192.168.100.200 shows nothing.
char ColumnSurvey::shown_decimal() const {
  if (readings_ == with_point) return '.';
  return readings_ == with_comma && has_commas_ ? ',' : 0;
}

std::optional<KindOfColumn> ColumnSurvey::number_kind(const Notation& notation, char of_table) const {
  KindOfColumn kind{.of = Of::number, .has_groups = has_groups_, .sign = sign_.value_or(no_sign)};
  const bool has_semicolons = notation.separator == ';', has_commas = notation.separator == ',';
  if (notation.is_formatted) kind.sign = any_sign;
  if (notation.decimal) {
    kind.decimal = *notation.decimal;
  } else if (readings_ == with_comma) {
    if (!has_commas_ && !has_semicolons && of_table != ',') return std::nullopt;
    if (has_commas) return doubtful(Doubt::decimal, readings_);  // It may also be a list.
    kind.decimal = ',';
  } else if (readings_ == as_number && !has_points_ && !has_commas_) {
    kind.decimal = has_commas ? '.' : 0;
  } else if (readings_ == as_number && of_table == ',' && !has_commas) {
    kind.decimal = ',';
  } else if (readings_ == as_number && of_table != '.' && !implies_point(sign_.value_or(no_sign)) &&
             (has_semicolons || (has_commas_ && !notation.is_formatted))) {
    return doubtful(Doubt::decimal, readings_);
  }
  return kind.sign == any_sign && !notation.is_formatted ? doubtful(Doubt::signs, readings_) : kind;
}

KindOfColumn ColumnSurvey::moment_kind(const Notation& notation) const {
  if (layout_ != 0) return {.of = Of::regular, .has_time = has_times_, .layout = layout_.value_or(0)};
  const DayOrder order = notation.order != DayOrder::unknown ? notation.order : vote_.order();
  const bool is_open = order == DayOrder::unknown && has_open_days_;
  if (is_open || (has_short_years_ && notation.order == DayOrder::unknown))
    return doubtful(Doubt::day_order, readings_);
  return {.of = Of::moment, .order = order, .has_time = has_times_};
}

KindOfColumn ColumnSurvey::kind(const Notation& notation, char of_table) const {
  const char decimal = notation.decimal.value_or(of_table != 0 ? of_table : notation.separator == ';' ? 0 : '.');
  KindOfColumn kind{.of = Of::text, .decimal = decimal, .has_strays = numerals_ < values_ && 2 * numerals_ >= values_};
  if (!has_values_)
    kind = {.of = Of::empty};
  else if ((readings_ & as_number) != 0)
    kind = number_kind(notation, of_table).value_or(kind);
  else if ((readings_ & as_moment) != 0)
    kind = moment_kind(notation);
  else if (readings_ == as_bool)
    kind = {.of = layout_ != 0 ? Of::regular : Of::boolean, .layout = layout_.value_or(0)};
  else if (2 * dates_ > values_ && !has_short_years_)
    kind = doubtful(Doubt::strays, 0);
  kind.is_quoted = !has_bare_values_;
  kind.has_bare_gaps = has_bare_gaps_ && kind.is_quoted;
  kind.has_quoted_gaps = has_quoted_gaps_ && kind.of == Of::empty;
  return kind;
}

}  // namespace m31::data
