// The lots of a grouping, whose runs are partitions, and what a task makes of the runs that it has fetched.
#pragma once

#include <functional>

#include "runtime/execution/depots/agent/lot.h"

namespace m31::runtime::depot {

std::unique_ptr<Lot> make_group_lot(dataflow::BlockStore& store);

// Both of these discard the runs, which have these hashes.
// `visit` gets blocks in which the records with the same first bits are in the order of their positions.
void each_group_block(dataflow::BlockStore& store, std::vector<Run> runs,
                      const std::function<void(std::string_view)>& visit);
// `visit` gets partitions that are small enough for a reducer, in the order of their hashes.
void each_small_partition(dataflow::BlockStore& store, std::vector<Run> runs, dataflow::KeySpan hashes,
                          const std::function<void(const dataflow::Partition&)>& visit);

}  // namespace m31::runtime::depot
