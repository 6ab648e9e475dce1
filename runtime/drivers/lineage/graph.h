// The result of `fs.lineage`: a row for each version of a file, or other input, that has gone into a stored file.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <vector>

#include "kernel/data/datum.h"
#include "runtime/drivers/lineage/record.h"
#include "store/files/file_store.h"

namespace m31::runtime::lineage {

// Returns whether the caller may read the input. Any thread may call it.
struct Rights {
  std::function<bool(const Input&)> may_read;
};

// Returns the stored files that `fs.files` would read for a pattern.
using FindStored = std::function<std::vector<store::FileRecord>(const std::string& pattern)>;

// Returns the rows of `fs._lineage`. The first stands for `made`, which are the files that the path names. It blocks.
store::Result<data::Datum> graph_of(const std::string& path, std::span<const store::FileRecord> made,
                                    store::FileStore& files, const FindStored& find_stored, const Rights& rights);

}  // namespace m31::runtime::lineage
