// A backup is one file: data.mdb as it was at one moment, without its free pages and without the rows of a replica.
// The functions block.
#pragma once

#include <functional>
#include <span>
#include <string>

#include "store/backup/snapshot.h"
#include "store/files/file_record.h"
#include "store/lmdb/tables.h"
#include "store/store.h"

namespace m31::store {

// It may add to a private copy of a replica's state, which then becomes the backup.
using CompleteCopy = std::function<Result<void>(lmdb::Environment&)>;

// `file` is there whole and on the disk, or as it was before. Writers go on meanwhile.
Result<void> back_up(const std::string& directory, const std::string& file, const CompleteCopy& complete = {});
Result<void> back_up(const std::string& directory, int fd, const CompleteCopy& complete = {});
Result<void> rename_backup(const std::string& from, const std::string& to);

// Opens the empty file `fd` as a store, and lets `fill` write to it.
Result<void> write_store_file(int fd, const CompleteCopy& fill);
// Writes a store to the empty file `fd` that has some rows of the source, and what `complete` makes of them.
struct Selection {
  std::function<bool(lmdb::Database, std::string_view key, std::string_view value)> wants;
  std::function<void(Tables&)> complete;
};
Result<void> copy_selection(Snapshot& source, std::span<const Selection> selections, int fd);

// Makes the store in `directory` what `backup` has, whole or not at all. One that is in use is changed in one
// transaction, and keeps, empty, the spaces that were added since. REQUIRES: the backup is sound (store_dump.h).
Result<void> restore(const std::string& backup, const std::string& directory);

}  // namespace m31::store
