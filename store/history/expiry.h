// Removes the versions that a space with `keep` no longer has to have. A pass over the space's history takes several
// entries, and row `h` of the database `m` says how far it has come (store/format.md).
//
// The versions that were current at a tag or at the base of a branch are spared. So is the last tombstone of a key,
// because a later record counts its versions on from it.
#pragma once

#include <cstdint>

#include "store/lmdb/tables.h"
#include "store/records/known_space.h"

namespace m31::store {

// Returns the earliest stamp at which the space can be read without a tag.
std::uint64_t horizon_of(Tables& tables, const KnownSpace& space);

// Returns the stamp up to which a sweep has come.
std::uint64_t swept_horizon_of(Tables& tables, const KnownSpace& space);

bool has_versions_to_expire(Tables& tables, const KnownSpace& space, std::uint64_t now);
// Does a bounded part of the work. REQUIRES: has_versions_to_expire.
void expire_versions(Tables& tables, const KnownSpace& space, std::uint64_t now);

}  // namespace m31::store
