#include "kernel/formats/parquet/file/cell_test.h"

#include <algorithm>
#include <array>
#include <cmath>

#include "kernel/base/ensure.h"
#include "kernel/base/strings.h"
#include "kernel/data/column_batch.h"
#include "kernel/data/moment.h"
#include "kernel/formats/parquet/file/stored_values.h"

namespace m31::parquet {
namespace {

using data::RowCondition;
using Kind = Field::Kind;

// Below this, a Float holds each integer, and the error of scaling a decimal is less than one unit.
constexpr std::int64_t exact_limit = 1'000'000'000'000'000;

std::int64_t integer_in(const std::string& value) { return whole_number<std::int64_t>(value).value_or(0); }

std::int64_t floor_of(std::int64_t number, std::int64_t divisor) {
  return number / divisor - (number % divisor < 0 ? 1 : 0);
}

// Both zeros get the same number, and NaN lies outside of the infinities.
std::int64_t ordered_real(std::int64_t bits) { return bits < 0 ? -(bits & INT64_MAX) : bits; }
constexpr std::int64_t ordered_infinity = 0x7ff0'0000'0000'0000;

std::int64_t units_per_day(const Field& column) {
  return column.kind == Kind::date ? 1 : data::seconds_per_day * column.units_per_second;
}

}  // namespace

// ---- translating a condition

std::optional<CellTest> CellTest::of(const RowCondition& condition, const Field& column) {
  CellTest test(column, condition.test);
  const bool is_flat = column.is_primitive() && column.kind != Kind::null && column.kind != Kind::json;
  bool is_known = true;
  if (condition.part != Part::whole) {
    is_known = test.take_part(condition);
  } else if (condition.test == Test::exists || condition.test == Test::not_none) {
    if (condition.test == Test::not_none && is_flat) test.form_ = Form::any_value;
  } else if (condition.test == Test::only_dates) {
    is_known = column.kind == Kind::date;
    test.require_usual_moments();
  } else if (condition.test == Test::joins) {
    if (column.kind == Kind::integer && !(column.is_unsigned && column.width == 8) && condition.values.size() == 2)
      test.add_equal_values(integer_in(condition.values[0]), integer_in(condition.values[1]), true);
  } else if (condition.values.empty()) {
    is_known = false;
  } else if (condition.kind == RowCondition::Kind::text) {
    is_known = column.kind == Kind::text && (condition.test != Test::contains || !condition.values[0].empty());
    test.form_ = Form::strings;
    test.strings_ = condition.values;
  } else {
    is_known =
        condition.test != Test::contains &&
        (condition.kind <= RowCondition::Kind::real ? test.take_numbers(condition) : test.take_moment(condition));
  }
  std::ranges::sort(test.strings_);
  std::ranges::sort(test.ranges_, {}, &Range::low);
  return is_known ? std::optional(std::move(test)) : std::nullopt;
}

// The stored values from `first` to `last` equal the value of the condition. Unless that is exact, they only might.
void CellTest::add_equal_values(__int128 first, __int128 last, bool is_exact) {
  if (test_ == Test::unequal && !is_exact) return;
  form_ = Form::numbers;
  const __int128 most = column_->kind == Kind::real ? ordered_infinity : __int128{INT64_MAX} + 1;
  const bool is_below = test_ <= Test::less_equal, is_above = !is_below && test_ <= Test::greater_equal;
  const __int128 low = is_below ? -most : test_ == Test::greater && is_exact ? last + 1 : first;
  const __int128 high = is_above ? most : test_ == Test::less && is_exact ? first - 1 : last;
  if (low <= INT64_MAX && high >= INT64_MIN && low <= high)
    ranges_.push_back({static_cast<std::int64_t>(std::max<__int128>(low, INT64_MIN)),
                       static_cast<std::int64_t>(std::min<__int128>(high, INT64_MAX))});
}

bool CellTest::take_numbers(const RowCondition& condition) {
  const Field& column = *column_;
  if (column.kind != Kind::integer &&
      (test_ == Test::among || (column.kind != Kind::real && column.kind != Kind::decimal)))
    return false;
  if (column.is_unsigned && column.width == 8) usual_ = {0, INT64_MAX};
  if (column.precision > 15) usual_ = {1 - exact_limit, exact_limit - 1};
  if (column.kind == Kind::integer && condition.kind == RowCondition::Kind::integer) {
    for (const std::string& value : condition.values) add_equal_values(integer_in(value), integer_in(value), true);
    return true;
  }
  const double scaled = whole_number<double>(condition.values[0]).value_or(NAN) * std::pow(10, column.scale);
  if (!(std::abs(scaled) + 3 < exact_limit) || test_ == Test::among) return true;
  const std::int64_t number =
      column.kind == Kind::real ? ordered(std::bit_cast<std::int64_t>(scaled)) : std::llround(scaled);
  const int margin = column.kind == Kind::real ? 0 : 1;
  add_equal_values(number - margin, number + margin, margin == 0);
  return true;
}

// A date or a time that is out of range is read as a string.
void CellTest::require_usual_moments() {
  constexpr std::int64_t usual_seconds_max = 9'000'000'000;
  const std::int64_t most = column_->kind == Kind::date ? INT32_MAX - 1 : usual_seconds_max * column_->units_per_second;
  usual_ = {-most, most};
}

// Such a string can be ordered, but a test of equality warns of it.
bool CellTest::take_moment(const RowCondition& condition) {
  const bool is_order = test_ < Test::equal, is_date = condition.kind == RowCondition::Kind::date;
  if (test_ == Test::among ||
      (column_->kind == Kind::date ? !is_date : column_->kind != Kind::time || (is_date && !is_order)))
    return false;
  if (!is_order) require_usual_moments();
  const std::int64_t value = integer_in(condition.values[0]);
  const __int128 units =
      is_date ? __int128{value} * units_per_day(*column_) : floor_of(value, ns_per_second / column_->units_per_second);
  // The largest numbers also stand for infinity, and for all wider ones.
  if (units <= -INT64_MAX + 1 || units >= INT64_MAX - 1 || (is_date && std::abs(value) >= INT32_MAX - 1)) return true;
  add_equal_values(units, column_->kind == Kind::date ? units : units + 1, column_->kind == Kind::date);
  return true;
}

// A year or a day is a range of the column's values, which can be compared with statistics.
bool CellTest::take_part(const RowCondition& condition) {
  constexpr std::int64_t part_max = 1'000'000'000;
  if (column_->kind != Kind::time && (column_->kind != Kind::date || condition.part > Part::day)) return false;
  require_usual_moments();
  if (test_ == Test::not_none) {
    form_ = Form::any_value;
    return true;
  }
  const auto kind = condition.part == Part::date ? RowCondition::Kind::date : RowCondition::Kind::integer;
  if (condition.kind != kind || condition.values.empty() || test_ > Test::among) return false;
  if (condition.part != Part::year && condition.part != Part::date) part_ = condition.part;
  const auto start_of = [&](std::int64_t number) -> __int128 {
    if (part_ != Part::whole) return number;
    return __int128{condition.part == Part::year ? data::CivilDay{number, 1, 1}.number() : number} *
           units_per_day(*column_);
  };
  for (const std::string& value : condition.values) {
    const std::int64_t number = std::clamp(integer_in(value), -4 * part_max, 4 * part_max);
    add_equal_values(start_of(number), start_of(number + 1) - 1, true);
  }
  return true;
}

std::optional<std::size_t> CellTest::leaf() const {
  return form_ == Form::everything && !usual_ ? std::nullopt : column_->leaf;
}

std::int64_t CellTest::ordered(std::int64_t number) const {
  return column_->kind == Kind::real ? ordered_real(number) : number;
}

// ---- row groups

bool CellTest::may_have_number(Range range) const {
  const auto found = std::ranges::lower_bound(ranges_, range.low, {}, &Range::high);
  return found != ranges_.end() && found->low <= range.high;
}

bool CellTest::may_have_string(std::string_view least, std::string_view greatest) const {
  const std::string_view value = strings_.front();
  if (test_ <= Test::less_equal) return test_ == Test::less ? least < value : least <= value;
  if (test_ <= Test::greater_equal) return test_ == Test::greater ? greatest > value : greatest >= value;
  const auto found = std::ranges::lower_bound(strings_, least);
  return found != strings_.end() && *found <= greatest;
}

bool CellTest::apply(const RowGroup& group, bool& may_pass) const {
  const std::optional<std::size_t> tested = leaf();
  if (!tested) return true;
  const Chunk& chunk = group.chunks[*tested];
  const bool has_only_nulls = !chunk.has_bounds && chunk.nulls == group.rows && column_->definition > 0;
  std::optional<Range> bounds;
  if (chunk.has_bounds && (form_ == Form::numbers || usual_)) {
    bounds = {ordered(number_of_plain(*column_, chunk.least)), ordered(number_of_plain(*column_, chunk.greatest))};
    const bool has_nan = column_->kind == Kind::real && std::max(-bounds->low, bounds->high) > ordered_infinity;
    if (has_nan || bounds->low > bounds->high) bounds.reset();
  }
  if (usual_ && !has_only_nulls && !(bounds && usual_->has(bounds->low) && usual_->has(bounds->high))) return false;
  if (test_ == Test::only_dates) return column_->definition == 0 || chunk.nulls == 0;
  if (form_ == Form::everything || test_ == Test::unequal) return true;
  may_pass &= !has_only_nulls;
  if (form_ == Form::numbers && bounds && part_ == Part::whole) may_pass &= may_have_number(*bounds);
  if (form_ == Form::strings && chunk.has_bounds && test_ != Test::contains && chunk.least <= chunk.greatest)
    may_pass &= may_have_string(chunk.least, chunk.greatest);
  return true;
}

// ---- rows

std::int64_t CellTest::part_of(std::int64_t number) const {
  const std::int64_t units = units_per_day(*column_), days = floor_of(number, units);
  if (part_ == Part::hour) return (number - days * units) / (units / 24);
  const data::CivilDay day = data::CivilDay::of_number(days);
  return part_ == Part::month ? day.month : day.day;
}

void CellTest::test_numbers(std::span<const std::int64_t> numbers, std::span<std::uint8_t> to) const {
  const auto test_each = [&](auto test) { std::ranges::transform(numbers, to.begin(), test); };
  if (ranges_.size() != 1 || part_ != Part::whole)
    return test_each([&](std::int64_t number) {
      number = part_ == Part::whole ? ordered(number) : part_of(number);
      return may_have_number({number, number});
    });
  const auto is_inside = [low = static_cast<std::uint64_t>(ranges_[0].low),
                          high = ranges_[0].high](std::uint64_t number) { return number - low <= high - low; };
  if (column_->kind != Kind::real) return test_each(is_inside);
  test_each([&](std::int64_t bits) { return is_inside(ordered_real(bits)); });
}

void CellTest::test_strings(std::span<const std::string_view> strings, std::span<std::uint8_t> to) const {
  const auto test_each = [&](auto test) { std::ranges::transform(strings, to.begin(), test); };
  const std::string_view value = strings_.front();
  if (test_ == Test::contains)
    test_each([&](std::string_view cell) { return cell.contains(value); });
  else if (test_ >= Test::equal && strings_.size() <= 4)
    test_each([&](std::string_view cell) { return std::ranges::contains(strings_, cell); });
  else
    test_each([&](std::string_view cell) { return may_have_string(cell, cell); });
}

bool CellTest::apply(std::span<const LeafCells> by_leaf, std::span<std::uint8_t> passes) const {
  const std::optional<std::size_t> tested = leaf();
  if (!tested) return true;
  const LeafCells& cells = by_leaf[*tested];
  ENSURE(cells.entries == passes.size() && passes.size() <= data::batch_rows_max, cells.entries, passes.size());
  std::vector<std::int64_t> converted;
  if (form_ == Form::numbers || usual_)
    for (const std::string_view stored : cells.strings) converted.push_back(number_of_plain(*column_, stored));
  const std::span<const std::int64_t> numbers = converted.empty() ? cells.numbers : converted;
  if (usual_ && !std::ranges::all_of(numbers, [usual = *usual_](std::int64_t number) { return usual.has(number); }))
    return false;
  if (test_ == Test::only_dates) return !cells.has_nulls();
  if (form_ == Form::everything) return true;
  std::array<std::uint8_t, data::batch_rows_max + 1> matches{};
  if (form_ == Form::any_value) matches.fill(1);
  if (form_ == Form::numbers) test_numbers(numbers, matches);
  if (form_ == Form::strings) test_strings(cells.strings, matches);
  // None is unequal to everything.
  const std::uint8_t negation = test_ == Test::unequal ? 1 : 0, greatest = column_->definition;
  for (std::size_t row = 0; !cells.has_nulls() && row < passes.size(); ++row) passes[row] &= matches[row] ^ negation;
  for (std::size_t row = 0, value = 0; cells.has_nulls() && row < passes.size(); ++row) {
    const std::uint8_t has_value = cells.definitions[row] == greatest ? 1 : 0;
    passes[row] &= (matches[value] & has_value) ^ negation;
    value += has_value;
  }
  return true;
}

}  // namespace m31::parquet
