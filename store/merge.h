// Merges a branch into the trunk, record by record and attribute by attribute, against the trunk at the branch's base.
#pragma once

#include <vector>

#include "store/catalogue.h"
#include "store/entry.h"
#include "store/marks.h"

namespace m31::store {

struct MergePlan {
  Batch batch;  // It makes the trunk what the merge results in.
  std::vector<MergeConflict> conflicts;
};

// Only reads.
Result<MergePlan> plan_merge(Tables& tables, const Catalogue& catalogue, const MergeBranch& change,
                             const Branch& branch);

}  // namespace m31::store
