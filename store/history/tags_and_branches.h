// Tags and branches by name: rows `k` and `b` of the database `m` (store/format.md). Each pins a stamp, and the sweep
// spares the versions that were current at it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "store/lmdb/tables.h"

namespace m31::store {

inline constexpr std::size_t mark_name_bytes_max = 200;

struct Branch {
  std::uint32_t number = 0;  // Its rows in the database `branches` begin with it.
  std::uint64_t base = 0;

  std::string prefix() const;
  // Returns the key of the branch's row for a record.
  std::string row_of(std::string_view record_key) const;
};

std::vector<Mark> all_tags(Tables& tables);
std::vector<Mark> all_branches(Tables& tables);
std::vector<std::uint64_t> pinned_stamps(Tables& tables);  // They are sorted.

// A tag that exists is an error, because moving it would silently give up the state that it names.
Result<void> add_tag(Tables& tables, const std::string& name, std::uint64_t stamp);
Result<void> remove_tag(Tables& tables, const std::string& name);
Error no_such_tag(const std::string& name, const std::vector<Mark>& tags);

Result<Branch> find_branch(Tables& tables, const std::string& name);
// Leaves a branch that exists as it is.
Result<void> add_branch(Tables& tables, const std::string& name, std::uint64_t stamp);
// Removes the rows of a branch, and starts it again from `stamp`.
void reset_branch(Tables& tables, const std::string& name, const Branch& branch, std::uint64_t stamp);
Result<void> drop_branch(Tables& tables, const std::string& name);

}  // namespace m31::store
