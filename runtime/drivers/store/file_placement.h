// The values of `fs.place`, `fs.unplace`, `fs.placements` and `fs.where`, converted between a program's terms and the
// store's. These functions are pure.
#pragma once

#include <expected>
#include <span>

#include "runtime/drivers/driver.h"
#include "store/files/file_store.h"

namespace m31::runtime {

// `files` is an Any that holds a pattern, or conditions on labels (fs_labels.h). `options` is an Any that holds a
// record, or None.
std::expected<store::Placement, Failure> placement_of(const data::Datum& files, const data::Datum& options);
// Returns a List[{files, failures, on}]. Passing a row's `files` to placement_of selects the same files again.
data::Datum placement_rows(std::span<const store::Placement> rules);
// Returns a List[{begin, end, nodes}].
data::Datum extent_rows(std::vector<store::Extent> extents);

}  // namespace m31::runtime
