// ParquetFile: a file of a request, once DuckDB can read it, with what its footer says. Its functions throw Error.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "runtime/base/io/fd.h"
#include "runtime/sidecars/plugins/duck/decoder_messages.h"
#include "runtime/sidecars/plugins/duck/duck_library.h"
#include "runtime/sidecars/plugins/duck/fetched_file.h"
#include "runtime/sidecars/plugins/duck/file_schema.h"

namespace m31::duck {

class ParquetFile {
 public:
  explicit ParquetFile(runtime::FileOrder order);
  ~ParquetFile();
  ParquetFile(const ParquetFile&) = delete;

  void open(void* connection);
  bool is_that_of(const runtime::FileOrder& order) const;
  const std::string& path() const { return path_; }  // DuckDB knows it by this one.
  std::string from_clause() const { return " from read_parquet('" + path_ + "', hive_partitioning = false)"; }
  Result& columns() { return *columns_; }  // It has no rows.
  const SchemaNode& schema() const { return schema_; }
  bool has_row_numbers() const { return has_row_numbers_; }  // A query can use `file_row_number`.
  std::uint64_t row_count(void* connection);
  // Returns whether it is large, and the statistics of a row group exclude this range from a column of integers.
  bool has_group_outside(void* connection, std::uint64_t column, const std::string& low, const std::string& high);
  // Returns whether a column has only the deprecated bounds, which old writers found by comparing signed bytes.
  bool has_old_statistics(void* connection);

  // The rest only matters for a file that is fetched.
  runtime::FileLayout layout() const { return {groups_ ? groups_->largest_bytes() : 0}; }
  // Returns the rows that the order asks for. `is_wanted` has an item for each leaf of the schema.
  RowSpan begin_reading(const runtime::FileOrder& order, const std::vector<bool>& is_wanted);
  void end_reading();

 private:
  void link();
  void find_groups(void* connection);

  const runtime::FileOrder order_;
  const std::string path_;
  runtime::Fd file_;
  std::shared_ptr<FetchedFile> fetched_;
  std::unique_ptr<Result> columns_;
  SchemaNode schema_;
  std::optional<RowGroups> groups_;
  std::optional<std::uint64_t> row_count_;
  std::optional<bool> has_old_statistics_;
  bool has_row_numbers_ = true;
};

}  // namespace m31::duck
