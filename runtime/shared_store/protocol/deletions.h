// The writes that a store takes even when it is full.
#pragma once

#include "runtime/shared_store/protocol/protocol.h"

namespace m31::runtime::replication {

bool only_deletes(const Write& write);

}  // namespace m31::runtime::replication
