// The rules of `fs.place`, which are one row of the database `m`. Every store keeps them, and a shared one obeys them.
#pragma once

#include "store/files/block.h"
#include "store/lmdb/tables.h"

namespace m31::store {

inline constexpr std::size_t placements_max = 1000;

std::vector<Placement> read_placements(Tables& tables);  // in the order in which they were made
Result<void> add_placement(Tables& tables, const Placement& rule);
bool remove_placement(Tables& tables, const Placement& rule);  // It returns whether there was a rule for these files.

}  // namespace m31::store
