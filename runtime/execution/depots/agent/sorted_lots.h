// The lots of a sort, each of which becomes one sorted run. Between depots, a key is rewritten so that it ascends, and
// ends in its record's position. The runs can then be merged in any order, and many equal keys can be divided.
#pragma once

#include <functional>

#include "runtime/execution/depots/agent/lot.h"

namespace m31::runtime::depot {

// It sorts `run_bytes` at a time.
std::unique_ptr<Lot> make_sorted_lot(dataflow::BlockStore& store, const Arrangement& arrangement,
                                     std::size_t run_bytes);

// Merges and discards the runs. `visit` gets the records as an ExternalSort would return them.
void each_sorted_block(dataflow::BlockStore& store, std::vector<Run> runs, const Arrangement& arrangement,
                       const std::function<void(std::string_view)>& visit);

}  // namespace m31::runtime::depot
