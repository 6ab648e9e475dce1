// Copies a shared store that has spread spaces, as it is at one moment. It blocks, and shows its progress.
#pragma once

#include "runtime/shared_store/client/connection.h"

namespace m31::runtime::replication {

// Returns a file without a name, which has the root with the records of all shards, as a replica without spread spaces
// would.
store::Result<Fd> fetch_root_and_shards(Routes& routes);

}  // namespace m31::runtime::replication
