// Where the cells of each column of a file come from. A plain file has its own columns. A file of a Delta table has
// those of the table, which may have gained columns and fields since the file was written.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "runtime/sidecars/plugins/duck/parquet_file.h"

namespace m31::duck {

struct ColumnOrigin {
  std::string name, sql;
  const SchemaNode* schema = nullptr;
  std::optional<std::uint64_t> number;  // It reads this column of the file.
};

std::vector<ColumnOrigin> columns_of_file(ParquetFile& file);
// Throws Error.
std::vector<ColumnOrigin> columns_in_table(ParquetFile& file, std::span<const runtime::TableColumn> columns,
                                           std::span<const std::optional<std::string>> keys);

}  // namespace m31::duck
