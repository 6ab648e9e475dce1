// The queries of share/m31/duck.m31. Their rows are written to standard output as batches
// (kernel/data/column_batch.h), each after its size in four bytes.
#pragma once

#include <optional>
#include <string>

namespace m31::duck {

// With `has_rows`, standard input has a table (kernel/data/batch_table.h), which gets the name `rows`. Without a
// query, that table is written as a Parquet file. Otherwise the input is empty, or has a plus and then the names of the
// used columns, each ended by NUL. The other columns are null. Throws Error.
void run_query(const std::optional<std::string>& query, bool has_rows);

}  // namespace m31::duck
