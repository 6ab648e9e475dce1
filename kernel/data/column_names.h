// The names of the columns of a table that is read, made distinct. Pure.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

namespace m31::data {

// An empty name becomes "column 3". A repeated one gets the first number from 2 that gives a new name.
void make_names_distinct(std::vector<std::string>& names, bool ignores_case = false);

// Returns it between two of `quote`, which is '"' for a name in SQL and '\'' for a string.
std::string sql_quoted(std::string_view text, char quote);

// No column has this name. In a sparse selection from Parquet, it stands for all columns that may cause a warning.
inline constexpr std::string_view columns_with_warnings;

// Returns whether a program that reads these fields may read this column. A join can add a number to its name.
inline bool may_be_used(std::string_view column, const std::vector<std::string>& fields) {
  return std::ranges::any_of(fields, [&](std::string_view name) {
    return name.starts_with(column) && name.find_first_not_of("0123456789", column.size()) == name.npos;
  });
}

}  // namespace m31::data
