// A backup is one file: data.mdb as it was at one moment, without its free pages and without the rows of a replica.
// The functions block.
#pragma once

#include <functional>
#include <set>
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

// Writes a store to the empty file `fd` that has all rows of the source, but only the chunks of these uploads.
Result<void> copy_with_chunks_of(Snapshot& source, const std::set<UploadId>& uploads, int fd,
                                 const std::function<void(Tables&)>& complete);

// Makes the store in `directory` what `backup` has, whole or not at all. One that is in use is changed in one
// transaction, and keeps, empty, the spaces that were added since. REQUIRES: the backup is sound (store_dump.h).
Result<void> restore(const std::string& backup, const std::string& directory);

}  // namespace m31::store
