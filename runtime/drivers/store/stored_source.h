// A flow over stored files: their bytes one after the other, copied out of LMDB's pages into the intake's buffers on the pool, ahead
// of the consumer, as a file's would be (stream_source.h). Each read transaction ends with its buffer, so a flow that nobody
// takes from holds back no writer and keeps no page; what is replaced meanwhile is read as it was (store/files/files.h).
#pragma once

#include <memory>
#include <vector>

#include "runtime/drivers/sources/stream_source.h"
#include "store/files/files.h"

namespace m31::runtime {

// The version of a stored file takes the place of an inode.
FileStamp stamp_of(const store::FileRecord& file);

// It blocks, because it asks a shared store which members hold the files.
OpenedFlow make_stored_flow(IoThread& io, store::FileStore& store, std::vector<store::FileRecord> files, store::FileReader reader);

}  // namespace m31::runtime
