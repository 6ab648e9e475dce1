// Restoring a backup to the shared store. It blocks, and shows its progress and its warnings on standard error.
#pragma once

#include "runtime/shared_store/client/shard_restore.h"

namespace m31::runtime::replication {

// Replaces the contents of the store, or creates it. REQUIRES: the backup is sound.
store::Result<void> restore_shared(Routes& routes, const std::string& backup, bool may_replace,
                                   const SpreadChoice& choice, bool may_misplace);

// Returns a line for each of the first paths, each after a newline.
std::string listed_paths(const std::vector<std::string>& paths);

}  // namespace m31::runtime::replication
