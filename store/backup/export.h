// A store as JSON Lines, for other programs (docs/guides/store.md has the form). Memory is that of one page of records.
#pragma once

#include <functional>
#include <string_view>

#include "store/backup/snapshot.h"

namespace m31::store {

using LineWriter = std::function<void(std::string_view)>;

Result<void> export_space(Snapshot& snapshot, const KnownSpace& space, const LineWriter& write);
Result<void> export_all(Snapshot& snapshot, const LineWriter& write);

}  // namespace m31::store
