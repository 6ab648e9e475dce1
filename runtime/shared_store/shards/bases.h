// Reading a base from a shard, and bringing it up to date from the root's queue. So a base from a copy that lags is as
// good as a fresh one, and a look-up waits for no holder's disk.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "runtime/shared_store/shards/evidence.h"
#include "store/records/record_edit.h"

namespace m31::runtime::replication {

// Returns Base::stored. It fails as `damaged` instead of returning a record that cannot be read.
store::Result<std::string> read_base(store::Tables& shard, const store::KnownSpace& space, const WantedBase& wanted);

// Returns the bases in the answer to an asks::LookUp.
store::Result<std::vector<Base>> bases_in(const store::Result<std::string>& answer, std::span<const WantedBase> wanted);

// Returns whether the queue has all that has happened to the record since then.
bool can_roll_forward(const ShardRow& row, const Base& base);
// Applies the later commands in the queue to the bases.
// REQUIRES: they are of one shard and one branch, and can_roll_forward.
store::Result<void> roll_forward(store::Tables& root, const store::KnownSpace& space, std::span<Base> bases);

std::optional<store::Error> begin_edit(store::RecordEdit& edit, const store::KnownSpace& space, std::string_view stored,
                                       const data::Datum& key);

}  // namespace m31::runtime::replication
