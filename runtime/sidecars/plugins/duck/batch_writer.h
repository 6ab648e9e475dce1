// Writes the chunks of a DuckDB result in the form of kernel/data/column_batch.h.
#pragma once

#include <cstdint>
#include <set>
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

// Returns the types of the values inside of any lists, maps and structs.
std::set<TypeId> leaf_types(void* type);
bool can_write_leaf(TypeId id);  // Columns with other types have to be cast.
// Appends these consecutive rows of the first columns of the chunk, as one record column. Throws Error.
void write_chunk(void* chunk, std::span<const SentColumn> columns, std::span<const std::uint64_t> rows,
                 std::string& to);

}  // namespace m31::duck
