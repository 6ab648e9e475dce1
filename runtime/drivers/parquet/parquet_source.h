// The source behind `parquet`. It chooses the files and the columns, and has ParquetBatches read them, either all at
// once or for each range of rows that a flow asks for.
#pragma once

#include "kernel/vm/column_source.h"
#include "runtime/drivers/sources/stream_source.h"

namespace m31::runtime {

// Returns a source with one count, or null if the borders of the files are not known. REQUIRES: `files` is unread.
vm::ColumnSource* make_parquet_source(FlowSource& files, Refusal refusal);

}  // namespace m31::runtime
