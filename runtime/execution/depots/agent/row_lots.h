// The lots of a save. Each parcel stays a run of its own, which has the parcel's number.
#pragma once

#include <functional>

#include "runtime/execution/depots/agent/lot.h"

namespace m31::runtime::depot {

std::unique_ptr<Lot> make_row_lot();
// Discards the runs. `visit` gets each part, such as an encoded formats::SavedPart, without its size.
void each_sized_part(dataflow::BlockStore& store, std::vector<Run> runs,
                     const std::function<void(std::string_view)>& visit);

}  // namespace m31::runtime::depot
