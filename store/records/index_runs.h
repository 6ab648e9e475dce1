// Brings the index up to date in steps, each of which is one short write transaction (store/format.md).
//
// Scattered entries that are put straight into the index rewrite one page each. So when there is more than one slice to
// do, a pass over the noted records appends each slice as a sorted run of its own. Afterwards the runs are merged into
// run 0, the least entries first. Each entry is in exactly one run after every commit, so a kill loses nothing, and any
// process can go on with the work.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "store/lmdb/tables.h"
#include "store/records/known_space.h"

namespace m31::store {

struct IndexLimits {
  std::size_t slice_records = 20'000;  // of a space with up to two queryable attributes, and fewer with more
  std::size_t merged_entries = 100'000;
  std::uint32_t runs = 1024;
};

// Returns the number of runs after run 0. They are numbered from 1.
std::uint32_t run_count(Tables& tables, const KnownSpace& space);
// Returns the run that may have entries of this record, besides run 0. If there is none, it returns 0.
std::uint32_t run_of_record(Tables& tables, const KnownSpace& space, std::string_view record_key);

// Does the next step, and returns whether there is more to do. `next` is the key at which the slices of a store of
// format 1 go on, which has no runs.
bool index_step(Tables& tables, const KnownSpace& space, const IndexLimits& limits, std::string& next);

// These return the number of entries that are left of dropped attributes, and remove some of them.
std::size_t count_dropped_entries(Tables& tables, const KnownSpace& space, std::size_t count_max);
void remove_dropped_entries(Tables& tables, const KnownSpace& space, std::size_t count_max);

}  // namespace m31::store
