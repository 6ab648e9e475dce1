// Shows what commands would make of a record, without writing. A transaction reads its own writes this way.
#pragma once

#include <vector>

#include "store/history/view_reader.h"
#include "store/records/record_edit.h"

namespace m31::store {

// Without a `view`, it starts from the present trunk.
Result<Preview> preview_commands(Tables& tables, const KnownSpace& space, const data::Datum& key,
                                 const std::vector<const Command*>& commands, const ViewReader* view);
// Does the same for an edit that has begun with the record.
Preview preview_from(RecordEdit& edit, const KnownSpace& space, const std::vector<const Command*>& commands);

}  // namespace m31::store
