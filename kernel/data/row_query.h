// The query that every list of rows takes: `level=error&cents.ge=7&since=2014-01-01&limit=10`
// (docs/reference/names.md). It is pure, and its errors are messages for a BadData.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "kernel/data/query_text.h"
#include "kernel/data/rows.h"

namespace m31::data {

enum class TextFormat : std::uint8_t { json, csv, ndjson, m31, html };
// Removes `fmt` from the pairs, and returns the format that it named.
std::expected<std::optional<TextFormat>, std::string> take_format(QueryPairs& pairs);

// A condition on one column. Its text is read as the type of the cell that it is compared with.
class CellCondition {
 public:
  enum class Sign : std::uint8_t { eq, lt, le, gt, ge, ne };
  CellCondition(std::string of, Sign how, std::string with) : column(std::move(of)), sign(how), text(std::move(with)) {}

  bool holds(Typed cell);

  std::string column;
  Sign sign;
  std::string text;

 private:
  const types::Type* bound_type_ = nullptr;  // for which `bound_` was read
  std::optional<Datum> bound_;
};

struct ColumnType {
  std::string_view name;
  const types::Type* type;
  bool has_moments;
};
std::vector<ColumnType> columns_of_record(const types::Type* record);

struct RowQuery {
  static constexpr std::size_t limit_default = 1000, limit_max = 100'000;

  // Checks the conditions against the columns, and turns `since` and `until` into conditions.
  static std::expected<RowQuery, std::string> read(QueryPairs pairs, const std::vector<ColumnType>& columns);

  std::vector<CellCondition> conditions;
  std::optional<std::string> after;
  std::size_t limit = limit_default;
};

struct RowPage {
  Datum rows;
  std::optional<std::string> next;  // the `after` of the next page, if there is one
};
// Returns the rows of a list that the query selects; the key of a row is its position. For a value that is no list of
// records or maps it returns nothing, and the query may only have `fmt`.
std::expected<std::optional<RowPage>, std::string> select_rows(Typed value, QueryPairs pairs);

}  // namespace m31::data
