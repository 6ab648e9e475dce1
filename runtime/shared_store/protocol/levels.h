// The level (protocol.h) that each change needs.
#pragma once

#include <span>

#include "runtime/shared_store/protocol/protocol.h"
#include "store/entry.h"

namespace m31::runtime::replication {

std::uint32_t level_needed_by(std::span<const store::Change> changes);
// Returns the request for these changes, with the level that they need.
Write write_of(const std::vector<store::Change>& changes);

}  // namespace m31::runtime::replication
