// The rows of the database `m` that describe blocks (store/format.md), and the changes that write them.
#pragma once

#include <functional>

#include "store/entry.h"
#include "store/lmdb/tables.h"

namespace m31::store {

bool has_any_block(Tables& tables);
std::optional<BlockRow> find_block(Tables& tables, const BlockId& block);
// These visit rows in the order of their ids, until `visit` returns false.
using VisitBlock = std::function<bool(const BlockId&, const BlockRow&)>;
void each_block(Tables& tables, const VisitBlock& visit);
void each_block_of(Tables& tables, const UploadId& upload, const VisitBlock& visit);
void each_copy_on(Tables& tables, DiskId disk, const BlockId& from,
                  const std::function<bool(const BlockId&, const BlockCopy&)>& visit);
// Returns the stamp of the last change to the disk's copies that its member has to act on.
std::uint64_t stamp_of_disk(Tables& tables, DiskId disk);

std::vector<FileRecord> files_with_bytes(Tables& tables);  // Returns all files that are not empty.
bool is_upload_open(Tables& tables, const UploadId& upload);
// Returns the part in which the state has the first chunk of the upload. Until that is dropped, all chunks are there.
std::optional<std::uint32_t> part_with_chunks(Tables& tables, const UploadId& upload);
// Returns whether the blocks of the file have all its bytes, and, if `are_held`, each has a copy that is held.
bool blocks_cover(Tables& tables, const FileRecord& file, bool are_held);

Result<void> add_block(Tables& tables, const AddBlock& change, std::uint64_t stamp);
void write_block(Tables& tables, const AddBlock& change, std::uint64_t stamp);  // It checks nothing.
void change_copies(Tables& tables, const ChangeCopies& change, std::uint64_t stamp);
std::size_t drop_blocks(Tables& tables, const UploadId& upload, std::size_t count_max, std::uint64_t stamp);
void forget_all_blocks(Tables& tables);

}  // namespace m31::store
