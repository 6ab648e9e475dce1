// RowFilter: turns the conditions of a flow (kernel/data/row_condition.h) into SQL for one file. DuckDB then skips the
// row groups whose statistics rule them out. It may keep too many rows, but never too few.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "kernel/data/row_condition.h"
#include "runtime/sidecars/plugins/duck/duck_library.h"
#include "runtime/sidecars/plugins/duck/file_schema.h"

namespace m31::duck {

class RowFilter {
 public:
  // `from` is the clause that reads the file, and `all` has its columns.
  RowFilter(void* connection, std::string from, Result& all)
      : connection_(connection), from_(std::move(from)), all_(all) {}

  void add_column(std::string name, std::uint64_t number, const SchemaNode& schema);  // This one is read.
  std::string where(std::span<const data::RowCondition> conditions);                  // It may be empty.

 private:
  struct Column {
    std::string name, sql;
    std::uint64_t number;
    const SchemaNode* schema;
  };
  bool has_row(const std::string& test) const;
  bool may_warn(const Column& column) const;
  std::optional<std::string> test_for(const data::RowCondition& condition, const Column& column) const;

  void* const connection_;
  const std::string from_;
  Result& all_;
  std::vector<Column> columns_;
  std::string tests_;  // Each ends with " and ".
};

}  // namespace m31::duck
