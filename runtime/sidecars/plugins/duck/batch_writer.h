// Writes the chunks of a DuckDB result in the form of kernel/data/column_batch.h.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "kernel/data/column_batch.h"
#include "runtime/sidecars/plugins/duck/duck_library.h"

namespace m31::duck {

struct SentColumn {
  std::string name;
  bool is_used = true;  // Otherwise the column is null, and is not in the chunk.
};

// Returns whether a column of this type can be written as it is. Any other has to be cast to a string.
bool can_write_column(void* type);
// Appends these consecutive rows of the first columns of the chunk, as one record column. Throws Error.
void write_chunk(void* chunk, std::span<const SentColumn> columns, std::span<const std::uint64_t> rows,
                 std::string& to);

}  // namespace m31::duck
