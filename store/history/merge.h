// Merges a branch into the trunk, record by record and attribute by attribute, against the trunk at the branch's base.
#pragma once

#include <vector>

#include "store/entry.h"
#include "store/history/tags_and_branches.h"
#include "store/records/apply.h"
#include "store/records/catalogue.h"

namespace m31::store {

struct MergePlan {
  Batch batch;  // It makes the trunk what the merge results in.
  std::vector<MergeConflict> conflicts;
  // After the merge the branch reads the trunk's records, and must not meet a version number again that it has used.
  // So a record that the merge writes skips those numbers. One that it does not write stays on the branch, as a copy of
  // the trunk's record with a number that is high enough.
  VersionFloors floors;
  std::vector<std::pair<std::string, std::string>> kept_rows;  // of the database `branches`
};

// Only reads.
Result<MergePlan> plan_merge(Tables& tables, const Catalogue& catalogue, const MergeBranch& change,
                             const Branch& branch, std::uint64_t stamp, Rules rules);
// Orders them by space and key.
void sort_conflicts(std::vector<MergeConflict>& conflicts);

}  // namespace m31::store
