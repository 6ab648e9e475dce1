// The level (protocol.h) that each change needs.
#pragma once

#include <span>

#include "runtime/shared_store/protocol/protocol.h"
#include "store/entry.h"

namespace m31::runtime::replication {

std::uint32_t level_needed_by(std::span<const store::Change> changes);
// Returns the request for these changes, with the level that they need.
Write write_of(const std::vector<store::Change>& changes);
// Returns a request that only raises the store to this level. It fails as `older_format` while a member is too old.
Write raise_to(std::uint32_t level);

// Returns the level from which the write has its present effect. Below it, it has that of release 551ca8e.
std::uint32_t level_preferred_by(const Write& write);

}  // namespace m31::runtime::replication
