#include "runtime/sidecars/plugins/duck/row_filter.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <ctime>
#include <utility>

namespace m31::duck {
namespace {

using data::RowCondition;
using Test = RowCondition::Test;
using Kind = RowCondition::Kind;

constexpr std::int64_t seconds_per_day = 86'400;

// `literal` turns a value of the condition into SQL. None is unequal to everything.
template <class Literal>
std::string exact_test(const RowCondition& condition, const std::string& column, Literal literal) {
  constexpr const char* operators[] = {" < ", " <= ", " > ", " >= ", " = ", " is distinct from ", " in "};
  std::string values;
  for (const std::string& value : condition.values) values += (values.empty() ? "" : ", ") + literal(value);
  return column + operators[std::to_underlying(condition.test)] + "(" + values + ")";
}

// The value of the condition lies between two literals. The result is empty if that rules nothing out.
std::string loose_test(Test test, const std::string& column, const std::string& low, const std::string& high) {
  if (test == Test::equal) return column + " between " + low + " and " + high;
  return test <= Test::less_equal ? column + " <= " + high : test <= Test::greater_equal ? column + " >= " + low : "";
}

std::string moment_literal(std::time_t seconds, const char* format) {
  std::tm parts{};
  char text[64];
  return {text, std::strftime(text, sizeof text, format, ::gmtime_r(&seconds, &parts))};
}

// DuckDB converts a literal in quotes to the type of the column.
std::string decimal_literal(std::int64_t digits, std::size_t scale) {
  std::string text = std::to_string(std::abs(digits));
  text.insert(0, scale + 1 - std::min(scale + 1, text.size()), '0');
  return (digits < 0 ? "'-" : "'") + text.insert(text.size() - scale, scale > 0 ? "." : "") + "'";
}

int scale_of(void* decimal) { return call<std::uint8_t>("duckdb_decimal_scale", decimal); }
int digits_of(void* decimal) { return call<std::uint8_t>("duckdb_decimal_width", decimal); }

std::string test_of_number(const RowCondition& condition, const std::string& column, void* type) {
  const double value = std::strtod(condition.values[0].c_str(), nullptr);
  const TypeId id = id_of(type);
  const double scaled = id == TypeId::decimal ? value * std::pow(10, scale_of(type)) : value;
  const bool is_float = id == TypeId::float32 || id == TypeId::float64;
  if (!is_float && id != TypeId::decimal && condition.kind == Kind::integer)
    return exact_test(condition, column, [](const std::string& text) { return std::to_string(std::stoll(text)); });
  // Below this, the errors of rounding are less than one unit.
  const double limit =
      std::pow(10, std::min(id == TypeId::decimal ? digits_of(type) : exact_decimal_digits, exact_decimal_digits));
  if (!(std::abs(scaled) + 3 < limit) || condition.test == Test::unequal) return "";
  if (id == TypeId::float32) {
    // A cell is read as its shortest decimal, which may lie on either side of its exact value.
    const std::string nearest = "'" + condition.values[0] + "'::double::float";
    return loose_test(condition.test, column, nearest, nearest);
  }
  if (is_float) return exact_test(condition, column, [](const std::string& text) { return "'" + text + "'::double"; });
  const auto literal = [&](std::int64_t digits) {
    return id == TypeId::decimal ? decimal_literal(digits, scale_of(type)) : std::to_string(digits);
  };
  return loose_test(condition.test, column, literal(std::llround(scaled) - 1), literal(std::llround(scaled) + 1));
}

}  // namespace

void RowFilter::add_column(std::string name, std::uint64_t number, const SchemaNode& schema) {
  columns_.push_back({std::move(name), "#" + std::to_string(number + 1), number, &schema});
}

// Returns whether a row that passes the tests so far also passes this one. Usually the statistics can tell.
bool RowFilter::has_row(const std::string& test) const {
  Result rows(connection_, "select 1" + file_.from_clause() + " where " + tests_ + test + " limit 1");
  return Owned(rows.next_chunk(), "duckdb_destroy_data_chunk").get() != nullptr;
}

// The reader warns of decimals with too many digits, whether or not their rows pass a filter.
bool RowFilter::may_warn(const Column& column) const {
  if (!column.schema->has_long_decimal) return false;
  const Owned type = file_.columns().type(column.number);
  if (id_of(type.get()) != TypeId::decimal || file_.has_old_statistics(connection_)) return true;
  const auto limit = std::llround(std::pow(10, exact_decimal_digits));
  const int scale = scale_of(type.get());
  return scale > 0 && (has_row(column.sql + " >= " + decimal_literal(limit, scale)) ||
                       has_row(column.sql + " <= " + decimal_literal(-limit, scale)));
}

// Returns nothing if the condition may raise an error or a warning.
std::optional<std::string> RowFilter::test_for(const RowCondition& condition, const Column& column) const {
  using enum TypeId;
  const std::string& cell = column.sql;
  if (condition.test >= Test::not_none) return condition.test == Test::exists ? "" : cell + " is not null";
  if (condition.values.empty()) return std::nullopt;
  const Owned type = file_.columns().type(column.number);
  const TypeId id = id_of(type.get());
  const bool is_signed_word = (id >= int8 && id <= int64) || id == float32 || id == float64 || id == date;
  if (!is_signed_word && file_.has_old_statistics(connection_)) return std::nullopt;
  const bool is_order = condition.test < Test::equal;
  if (condition.kind == Kind::text)
    return id == varchar ? std::optional(exact_test(condition, cell + "::varchar", text_literal)) : std::nullopt;
  if (condition.kind <= Kind::real) {
    const bool fits =
        condition.test == Test::among ? id >= int8 && id <= uint32 : (id >= int8 && id <= float64) || id == decimal;
    return fits ? std::optional(test_of_number(condition, cell, type.get())) : std::nullopt;
  }
  const bool has_zone = id == timestamp_tz || id == timestamp_tz_ns;
  const bool is_time = has_zone || id == timestamp || (id >= timestamp_s && id <= timestamp_ns);
  if (condition.kind == Kind::date ? id != date && !(is_time && is_order) : !is_time) return std::nullopt;
  const auto literal = [&](std::int64_t seconds) {
    return moment_literal(seconds, id == date ? "'%F'" : has_zone ? "'%F %T+00'" : "'%F %T'");
  };
  // A cell that is out of range is a string, and a test of equality warns of that.
  constexpr std::int64_t seconds_max = 9'000'000'000;
  if (!is_order && (has_row(cell + (id == date ? " >= 'infinity'" : " > " + literal(seconds_max))) ||
                    has_row(cell + (id == date ? " <= '-infinity'" : " < " + literal(-seconds_max)))))
    return std::nullopt;
  const std::int64_t number = std::stoll(condition.values[0]);
  const std::int64_t seconds = condition.kind == Kind::date ? number * seconds_per_day : number / 1'000'000'000;
  if (std::abs(seconds) > seconds_max) return "";
  if (id == date) return exact_test(condition, cell, [&](const std::string&) { return literal(seconds); });
  return loose_test(condition.test, cell, literal(seconds - 1), literal(seconds + 1));
}

void RowFilter::keep_only(RowSpan rows) {
  if (rows.begin >= rows.end) {
    tests_ += "false and ";
    return;
  }
  if (rows.begin > 0) tests_ += "file_row_number >= " + std::to_string(rows.begin) + " and ";
  if (rows.end != RowSpan::no_end) tests_ += "file_row_number < " + std::to_string(rows.end) + " and ";
}

bool RowFilter::add(std::span<const RowCondition> conditions) {
  if (conditions.empty() || !file_.has_row_numbers()) return false;
  if (std::ranges::any_of(columns_, [&](const Column& column) { return may_warn(column); })) return false;
  const std::size_t earlier_size = tests_.size();
  for (const RowCondition& condition : conditions) {
    const auto column = std::ranges::find(columns_, condition.column, &Column::name);
    const std::optional<std::string> test = column == columns_.end() ? std::nullopt : test_for(condition, *column);
    if (!test) break;
    if (!test->empty()) tests_ += *test + " and ";
  }
  return tests_.size() > earlier_size;
}

}  // namespace m31::duck
