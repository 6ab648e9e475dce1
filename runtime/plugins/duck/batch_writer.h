// Writes DuckDB's vectors as the columns of kernel/data/column_batch.h.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "kernel/data/column_batch.h"
#include "runtime/plugins/duck/duck_library.h"

namespace m31::duck {

// A column of any other type has to be cast to VARCHAR.
bool can_write_column(void* type);

// Appends these rows of a chunk as a record column. `chunk` may be null if there are none.
void write_chunk(void* chunk, const std::vector<std::string>& names, std::span<const std::uint64_t> rows,
                 std::string& to);

}  // namespace m31::duck
