// The changes of stored files (store/files/files.h). Each is applied by the state machine.
#pragma once

#include <cstdint>
#include <string>

#include "store/entry.h"
#include "store/lmdb/tables.h"

namespace m31::store {

// These return the keys in the database `m` of an upload that has begun and has no record yet, and of one that no
// record names any more.
std::string begun_key(const UploadId& upload);
std::string dead_key(const UploadId& upload);

void begin_upload(Tables& tables, const BeginUpload& change, std::uint64_t stamp);
// Notes that the upload is making progress, and returns whether it is open.
bool renew_upload(Tables& tables, const UploadId& upload, std::uint64_t stamp);
void abandon_uploads(Tables& tables, const AbandonUploads& change);
Result<void> put_file(Tables& tables, const PutFile& change, std::uint64_t stamp);
std::size_t remove_files(Tables& tables, const RemoveFiles& change, std::uint64_t stamp);
std::size_t drop_uploads(Tables& tables, const DropUploads& change, std::uint64_t stamp);
void drop_chunks(Tables& tables, const DropChunks& change);

}  // namespace m31::store
