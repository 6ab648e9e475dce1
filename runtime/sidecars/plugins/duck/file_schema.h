// SchemaNode: what a Parquet file says about a column, where DuckDB's types say something else. DuckDB renames a field
// that differs from another only in its case, and reads a DECIMAL of more than 38 digits as a DOUBLE.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace m31::duck {

inline constexpr int exact_decimal_digits = 15;  // A Float holds so many.

// A group with one child is merged with that child. Lists then leave no trace, however a writer has nested them.
struct SchemaNode {
  std::string name;
  std::size_t leaves = 1;  // It has so many chunks in each row group.
  bool is_wide_decimal = false;
  bool has_long_decimal = false;  // It or one of its fields may have more digits than a Float.
  std::vector<SchemaNode> fields;

  // Returns the node for the field `index` of a struct with `count` fields. It is empty if the two trees disagree.
  const SchemaNode& field(std::size_t index, std::size_t count) const;
  std::string name_of_field(std::size_t index, std::size_t count, std::string name_in_duckdb) const;
};

SchemaNode read_schema(void* connection, const std::string& path);  // Throws Error.

}  // namespace m31::duck
