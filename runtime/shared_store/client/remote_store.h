// The shared store behind the interfaces of a local one.
#pragma once

#include <memory>

#include "runtime/drivers/store/store_source.h"
#include "runtime/shared_store/client/routes.h"

namespace m31::runtime::replication {

// With `reads_stale`, any replica may answer every read.
std::shared_ptr<StoreSource> shared_store_source(std::unique_ptr<Routes> routes, bool reads_stale);

std::unique_ptr<store::FileStore> open_remote_files(Routes& routes, bool reads_stale);

}  // namespace m31::runtime::replication
