// RowFilter: turns the conditions of a flow (kernel/data/row_condition.h) into SQL for one file. DuckDB then skips the
// row groups whose statistics rule them out. It may keep too many rows, but never too few.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "kernel/data/row_condition.h"
#include "runtime/sidecars/plugins/duck/parquet_file.h"

namespace m31::duck {

class RowFilter {
 public:
  RowFilter(void* connection, ParquetFile& file) : connection_(connection), file_(file) {}

  void add_column(std::string name, std::uint64_t number, const SchemaNode& schema);  // This one is read.
  void keep_only(RowSpan rows);
  bool add(std::span<const data::RowCondition> conditions);  // Returns whether they may leave out some rows.
  std::string where() const { return tests_.empty() ? "" : " where " + tests_ + "true"; }

 private:
  struct Column {
    std::string name, sql;
    std::uint64_t number;
    const SchemaNode* schema;
  };
  bool has_row(const std::string& test) const;
  bool may_warn(const Column& column) const;
  bool has_outliers(const Column& column) const;
  std::optional<std::string> test_of_part(const data::RowCondition& condition, const Column& column) const;
  std::string test_of_join(const data::RowCondition& condition, const Column& column) const;
  bool add_all(std::span<const data::RowCondition> conditions, std::string& tests) const;
  bool add_any(const data::RowCondition& condition, std::string& tests) const;
  std::optional<std::string> test_for(const data::RowCondition& condition, const Column& column) const;

  void* const connection_;
  ParquetFile& file_;
  std::vector<Column> columns_;
  std::string tests_;  // Each ends with " and ".
};

}  // namespace m31::duck
