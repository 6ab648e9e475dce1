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

constexpr std::int64_t seconds_per_day = 86'400, literal_seconds_max = 9'000'000'000;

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

bool has_zone(TypeId id) { return id == TypeId::timestamp_tz || id == TypeId::timestamp_tz_ns; }
bool is_time_type(TypeId id) {
  return has_zone(id) || id == TypeId::timestamp || (id >= TypeId::timestamp_s && id <= TypeId::timestamp_ns);
}

std::string moment_literal(std::time_t seconds, TypeId id) {
  const char* const format = id == TypeId::date ? "'%F'" : has_zone(id) ? "'%F %T+00'" : "'%F %T'";
  std::tm parts{};
  char text[64];
  return {text, std::strftime(text, sizeof text, format, ::gmtime_r(&seconds, &parts))};
}

// A year or a day is a span of the column's values. Unlike a function of them, that can be compared with statistics.
// The result is empty if it rules nothing out.
std::string test_of_span(const RowCondition& condition, std::int64_t number, const std::string& column, TypeId id) {
  const auto start_of = [&](std::int64_t later) {
    const std::int64_t near = std::clamp<std::int64_t>(number, -1'000'000, 1'000'000) + later;
    std::tm year{.tm_mday = 1, .tm_year = static_cast<int>(near - 1900)};
    return condition.part == RowCondition::Part::year ? ::timegm(&year) : near * seconds_per_day;
  };
  if (start_of(0) < -literal_seconds_max || start_of(1) > literal_seconds_max) return "";
  const std::string begin = moment_literal(start_of(0), id), end = moment_literal(start_of(1), id);
  if (condition.test <= Test::less_equal) return column + " < " + (condition.test == Test::less ? begin : end);
  if (condition.test <= Test::greater_equal) return column + " >= " + (condition.test == Test::greater ? end : begin);
  return condition.test == Test::unequal ? "" : column + " >= " + begin + " and " + column + " < " + end;
}

// An empty test rules nothing out, and then neither does the result.
std::string any_test_of(const std::vector<std::string>& tests) {
  std::string any;
  for (const std::string& test : tests) {
    if (test.empty()) return "";
    any += (any.empty() ? "(" : " or ") + test;
  }
  return any.empty() ? "" : any + ")";
}

// DuckDB converts a literal in quotes to the type of the column.
std::string decimal_literal(std::int64_t digits, std::size_t scale) {
  std::string text = std::to_string(std::abs(digits));
  text.insert(0, scale + 1 - std::min(scale + 1, text.size()), '0');
  return (digits < 0 ? "'-" : "'") + text.insert(text.size() - scale, scale > 0 ? "." : "") + "'";
}

std::string integer_literal(const std::string& text) { return std::to_string(std::stoll(text)); }

int scale_of(void* decimal) { return call<std::uint8_t>("duckdb_decimal_scale", decimal); }
int digits_of(void* decimal) { return call<std::uint8_t>("duckdb_decimal_width", decimal); }

std::string test_of_number(const RowCondition& condition, const std::string& column, void* type) {
  const double value = std::strtod(condition.values[0].c_str(), nullptr);
  const TypeId id = id_of(type);
  const double scaled = id == TypeId::decimal ? value * std::pow(10, scale_of(type)) : value;
  const bool is_float = id == TypeId::float32 || id == TypeId::float64;
  if (!is_float && id != TypeId::decimal && condition.kind == Kind::integer)
    return exact_test(condition, column, integer_literal);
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

// A date or a time that is out of range is read as a string.
bool RowFilter::has_outliers(const Column& column) const {
  const TypeId id = id_of(file_.columns().type(column.number).get());
  if (id == TypeId::date) return has_row(column.sql + " >= 'infinity'") || has_row(column.sql + " <= '-infinity'");
  return has_row(column.sql + " > " + moment_literal(literal_seconds_max, id)) ||
         has_row(column.sql + " < " + moment_literal(-literal_seconds_max, id));
}

std::optional<std::string> RowFilter::test_of_part(const RowCondition& condition, const Column& column) const {
  using Part = RowCondition::Part;
  const TypeId id = id_of(file_.columns().type(column.number).get());
  const bool has_part = is_time_type(id) || (id == TypeId::date && condition.part <= Part::day);
  const bool fits = condition.kind == (condition.part == Part::date ? Kind::date : Kind::integer);
  if (!has_part || (id != TypeId::date && file_.has_old_statistics(connection_)) || has_outliers(column))
    return std::nullopt;
  if (condition.test == Test::not_none) return column.sql + " is not null";
  if (!fits || condition.values.empty()) return std::nullopt;
  if (condition.part == Part::year || condition.part == Part::date) {
    std::vector<std::string> spans;
    spans.reserve(condition.values.size());
    for (const std::string& value : condition.values)
      spans.push_back(test_of_span(condition, std::stoll(value), column.sql, id));
    return any_test_of(spans);
  }
  // These functions would depend on DuckDB's time zone, or round nanoseconds.
  if (id != TypeId::date && id != TypeId::timestamp) return "";
  const std::string name = condition.part == Part::month ? "month" : condition.part == Part::day ? "day" : "hour";
  return exact_test(condition, name + "(" + column.sql + ")", integer_literal);
}

// The join looks up each row anyway, so a test only pays if it skips a whole row group.
std::string RowFilter::test_of_join(const RowCondition& condition, const Column& column) const {
  const TypeId id = id_of(file_.columns().type(column.number).get());
  if (id < TypeId::int8 || id > TypeId::int64 || condition.values.size() != 2) return "";
  const std::string low = integer_literal(condition.values[0]), high = integer_literal(condition.values[1]);
  if (!file_.has_group_outside(connection_, column.number, low, high)) return "";
  return column.sql + " >= " + low + " and " + column.sql + " <= " + high;
}

// Returns nothing if the condition may raise an error or a warning.
std::optional<std::string> RowFilter::test_for(const RowCondition& condition, const Column& column) const {
  using enum TypeId;
  const std::string& cell = column.sql;
  if (condition.part != RowCondition::Part::whole) return test_of_part(condition, column);
  if (condition.test == Test::joins) return test_of_join(condition, column);
  if (condition.test == Test::contains) {
    const bool are_strings =
        condition.kind == Kind::text && id_of(file_.columns().type(column.number).get()) == varchar;
    if (!are_strings || condition.values.size() != 1 || condition.values[0].empty()) return std::nullopt;
    return "contains(" + cell + "::varchar, " + text_literal(condition.values[0]) + ")";
  }
  if (condition.test == Test::only_dates) {
    const bool are_dates = id_of(file_.columns().type(column.number).get()) == date && !has_row(cell + " is null");
    return are_dates && !has_outliers(column) ? std::optional("") : std::nullopt;
  }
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
  if (condition.kind == Kind::date ? id != date && !(is_time_type(id) && is_order) : !is_time_type(id))
    return std::nullopt;
  const auto literal = [&](std::int64_t seconds) { return moment_literal(seconds, id); };
  // A test of equality warns of a string among dates.
  if (!is_order && has_outliers(column)) return std::nullopt;
  const std::int64_t number = std::stoll(condition.values[0]);
  const std::int64_t seconds = condition.kind == Kind::date ? number * seconds_per_day : number / 1'000'000'000;
  if (std::abs(seconds) > literal_seconds_max) return "";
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

// These two append to `tests`, and return false if no later condition can be used.
bool RowFilter::add_all(std::span<const RowCondition> conditions, std::string& tests) const {
  return std::ranges::all_of(conditions, [&](const RowCondition& condition) {
    if (condition.test == Test::any_of) return add_any(condition, tests);
    const auto column = std::ranges::find(columns_, condition.column, &Column::name);
    const bool is_known = column != columns_.end() && condition.test != Test::unknown;
    const std::optional<std::string> test = is_known ? test_for(condition, *column) : std::nullopt;
    if (test && !test->empty()) tests += *test + " and ";
    return test.has_value();
  });
}

bool RowFilter::add_any(const RowCondition& condition, std::string& tests) const {
  bool are_known = true;
  std::vector<std::string> alternatives;
  for (const std::vector<RowCondition>& conditions : condition.alternatives) {
    std::string& own = alternatives.emplace_back();
    are_known &= add_all(conditions, own);
    if (!own.empty()) own += "true";
  }
  if (const std::string any = any_test_of(alternatives); !any.empty()) tests += any + " and ";
  return are_known;
}

bool RowFilter::add(std::span<const RowCondition> conditions) {
  if (conditions.empty() || !file_.has_row_numbers()) return false;
  if (std::ranges::any_of(columns_, [&](const Column& column) { return may_warn(column); })) return false;
  const std::size_t earlier_size = tests_.size();
  add_all(conditions, tests_);
  return tests_.size() > earlier_size;
}

}  // namespace m31::duck
