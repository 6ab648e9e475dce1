// Finds the stored files that `fs.files` reads. It blocks, and throws a Failure.
#pragma once

#include <vector>

#include "runtime/base/addresses/path_pattern.h"
#include "runtime/drivers/tables/table_search.h"
#include "store/files/file_store.h"

namespace m31::runtime {

struct StoredSearch {
  store::FileStore& files;
  const PathPattern& pattern;
  MayEnter may_enter;
  std::function<void(std::vector<store::FileRecord>&)>
      narrow;  // It may be null, and otherwise removes some of the matches.
};

struct FoundRecords {
  std::vector<store::FileRecord> records;
  ChosenFiles chosen;
};

// Brackets and braces are common in names, so they are taken literally if they match nothing. `seen` may be null.
store::Result<std::vector<store::FileRecord>> stored_matches(store::FileStore& files, const PathPattern& pattern,
                                                             TableListing* seen);
FoundRecords find_stored_files(const StoredSearch& search);

}  // namespace m31::runtime
