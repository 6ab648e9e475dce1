// The author of a write to the store: the function of the program that makes it, and the node on which that runs.
#pragma once

#include <string_view>
#include <vector>

#include "kernel/vm/fibril.h"
#include "runtime/drivers/driver.h"

namespace m31::runtime {

// Returns the top-level function or the cell that holds the innermost call of the program's own code. The node is left
// empty, which stands for the node of the session.
store::Author author_of_write(const vm::Fibril& fibril);

// Appends the fields `node`, `function` and `fingerprint` to the rows of `fs.history` for a page of versions.
std::optional<Failure> add_authors(store::Store& store, const store::KeyInView& record, const store::Versions& page,
                                   std::vector<data::Datum>& rows);

// Fills in the node of the session, or removes the authors if the batch writes to no space with versioning.
void complete_authors(store::Batch& batch, const std::vector<store::Space>& spaces, std::string_view own_node);

}  // namespace m31::runtime
