// The lots of a word count. Such a lot adds up its parcels as they are committed, so a word leaves the machine once,
// however many cores and splits have met it. When it is sealed, it has a run for each task, with a share of the words.
#pragma once

#include "runtime/execution/depots/agent/lot.h"

namespace m31::runtime::depot {

// A table that takes more than `table_bytes_max` is moved to the store.
std::unique_ptr<Lot> make_count_lot(dataflow::BlockStore& store, std::size_t table_bytes_max);

// Discards the runs of one share. Returns the packed totals of its `wanted` most frequent words.
std::string totals_of_share(dataflow::BlockStore& store, std::vector<Run> runs, std::uint64_t wanted);

}  // namespace m31::runtime::depot
