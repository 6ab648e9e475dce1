// What `m31sh store check` and `m31sh store backup` do about the blocks of a shared store. All functions block.
#pragma once

#include "runtime/shared_store/client/routes.h"
#include "store/lmdb/lmdb.h"

namespace m31::runtime::replication {

struct BlockCheck {
  std::uint64_t copies = 0;                                    // that were read
  std::vector<std::pair<std::string, std::uint64_t>> damaged;  // how many copies on each member that has any
  std::vector<std::string> unchecked;                          // the members that do not answer
  std::vector<std::string> unreadable_files;
};
// Has every member read all its blocks. The store replaces the damaged copies by itself.
store::Result<BlockCheck> check_blocks(Routes& routes);

// Writes the bytes of the files that lie in blocks into a private copy of the state, so that it needs no other member.
// A file that cannot be read is added to `lost`, and keeps the rows of its blocks.
store::Result<void> gather_blocks(Routes& routes, store::lmdb::Environment& copy, std::vector<std::string>& lost);

}  // namespace m31::runtime::replication
