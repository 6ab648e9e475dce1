// The names of the columns of a table that is read, made distinct. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace m31::data {

// An empty name becomes "column 3". A repeated one gets the first number from 2 that gives a new name.
void make_names_distinct(std::vector<std::string>& names, bool ignores_case = false);

// Returns it between two of `quote`, which is '"' for a name in SQL and '\'' for a string.
std::string sql_quoted(std::string_view text, char quote);

}  // namespace m31::data
