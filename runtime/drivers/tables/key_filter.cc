#include "runtime/drivers/tables/key_filter.h"

#include <algorithm>
#include <cmath>
#include <compare>

#include "kernel/base/utf8.h"
#include "kernel/data/cell_format.h"
#include "kernel/data/moment.h"

namespace m31::runtime {
namespace {

using KeyTest = data::RowCondition::Test;
using ValueKind = data::RowCondition::Kind;

constexpr auto unknown_order = std::partial_ordering::unordered;

// Larger numbers would be rounded.
std::optional<double> number_in_key(std::string_view text) {
  const std::optional<double> number = whole_number<double>(text);
  return number && std::abs(*number) < 1e15 && text.size() <= 16 ? number : std::nullopt;
}

std::optional<double> day_in_key(std::string_view text) {
  const std::optional<data::CivilDay> day = data::read_iso_day(text);
  return day && day->year > 0 ? std::optional(static_cast<double>(day->number())) : std::nullopt;
}

std::partial_ordering order_of_known(std::optional<double> a, std::optional<double> b) {
  return a && b ? *a <=> *b : unknown_order;
}

std::partial_ordering order_as_strings(std::string_view key, std::string_view value) {
  const std::partial_ordering order = key <=> value;
  if (day_in_key(key)) return day_in_key(value) ? order : unknown_order;
  if (number_in_key(key))
    return order_of_known(number_in_key(key), number_in_key(value)) == order ? order : unknown_order;
  data::CellNumber number;
  const std::string lower = words::lower(key);
  const bool is_plain = !data::is_missing(key) && !data::read_number(key, number) && !data::is_code(key) &&
                        without_blanks(key) == key && lower != "true" && lower != "false";
  return is_plain ? order : unknown_order;
}

bool fails_for(KeyTest test, ValueKind kind, std::string_view key, std::string_view value) {
  const bool is_equality = test == KeyTest::equal || test == KeyTest::among;
  if (!is_equality && kind <= ValueKind::real && data::is_code(key)) return false;  // That raises an error.
  // Two strings with different numbers differ as strings too, although their order may not be the same.
  const bool are_numbers = kind <= ValueKind::real || (kind == ValueKind::text && is_equality && number_in_key(key));
  const std::partial_ordering order = are_numbers ? order_of_known(number_in_key(key), number_in_key(value))
                                      : kind == ValueKind::text ? order_as_strings(key, value)
                                      : kind == ValueKind::date ? order_of_known(day_in_key(key), number_in_key(value))
                                                                : unknown_order;
  if (std::is_lt(order)) return is_equality || test == KeyTest::greater || test == KeyTest::greater_equal;
  if (std::is_gt(order)) return is_equality || test == KeyTest::less || test == KeyTest::less_equal;
  return std::is_eq(order) && (test == KeyTest::less || test == KeyTest::greater);
}

}  // namespace

std::vector<data::FolderKey> keys_of_file(const std::string& path, std::size_t text, const TableFacts& tables) {
  const TableFacts::File* const logged = tables.find(text);
  if (!logged) return data::folder_keys_of(path);
  std::vector<data::FolderKey> keys;
  std::size_t next = 0;
  for (const TableColumn& column : tables.schemas[logged->schema]) {
    if (!column.is_key || next == logged->keys.size()) continue;
    const std::string_view type = std::string_view(column.type).substr(column.type.rfind(' ') + 1);
    if (type == "varchar" || type == "date" || type.contains("int")) keys.push_back({column.name, logged->keys[next]});
    ++next;
  }
  return keys;
}

bool rules_out(const data::RowCondition& condition, const data::FolderKey& key) {
  if (condition.column != key.name || condition.part != data::RowCondition::Part::whole ||
      condition.test >= KeyTest::exists || condition.test == KeyTest::unequal)
    return false;
  if (!key.value) return true;
  const std::string_view text = *key.value;
  return !condition.values.empty() && std::ranges::all_of(condition.values, [&](const std::string& value) {
    return fails_for(condition.test, condition.kind, text, value);
  });
}

}  // namespace m31::runtime
