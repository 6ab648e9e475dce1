// DuckDB reads three kinds of Parquet columns as other values than `parquet` does, and has no setting for that. It
// drops the nanoseconds of INT96 times, rounds decimals of over 38 digits, and takes Arrow's durations for integers.
#pragma once

#include <map>
#include <set>
#include <string>

#include "runtime/sidecars/plugins/duck/duck_library.h"

namespace m31::duck {

using ColumnTypes = std::map<std::string, std::set<TypeId>>;  // Each name has the types of its leaves.

// Throws Error if `path` is a Parquet file with such a column, and the result has a column of the same name and of the
// type that DuckDB reads it as. Nanoseconds are also missed if the query only names their column, and returns times.
void refuse_changed_columns(const std::string& path, std::string_view query, const ColumnTypes& result);

}  // namespace m31::duck
