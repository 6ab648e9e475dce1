// Copies a store row by row, from one read transaction. That needs no temporary file, and leaves no free pages.
#pragma once

#include <cstddef>
#include <functional>
#include <string_view>

#include "runtime/shared_store/protocol/shard_messages.h"
#include "store/lmdb/tables.h"

namespace m31::runtime::replication {

// Returns about so many bytes of the rows that `wants` accepts. The authors come first, and then the other databases.
using RowFilter = std::function<bool(store::Database, std::string_view key, std::string_view value)>;
RowPage read_row_page(store::Tables& tables, const RowCursor& from, std::size_t bytes_max, const RowFilter& wants);

void add_to_page(std::string_view key, std::string_view value, RowPage& page);

// Calls `visit(database, key, value)` in a transaction, which is repeated if the map is too small. `visit` returns a
// code of LMDB.
using RowWriter = std::function<int(store::Tables&, store::Database, std::string_view, std::string_view)>;
store::Result<void> write_row_page(store::lmdb::Environment& environment, const RowPage& page, const RowWriter& visit);
// REQUIRES: the store has no later row in that database.
store::Result<void> append_row_page(store::lmdb::Environment& environment, const RowPage& page);

}  // namespace m31::runtime::replication
