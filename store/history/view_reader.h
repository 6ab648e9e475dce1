// Reads a space as it was at a stamp, or as a branch has it. A branch is asked first, and then the trunk at the
// branch's base. The index knows only the present trunk, so there are only reads by key and scans.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "store/history/tags_and_branches.h"
#include "store/lmdb/tables.h"
#include "store/records/known_space.h"

namespace m31::store {

// Returns the key in the database `h` of one version of a record. Newer versions come first.
std::string version_row(std::string_view record_key, std::uint64_t stamp);
// Returns the last version of a record that does not exist, or 0 if it never did.
std::uint64_t version_at_delete(Tables& tables, std::string_view record_key);
// Returns the refusal of an operation that needs the history of a space which keeps none.
// Returns the record or tombstone that was current at the stamp, or nothing.
std::string_view read_trunk_at(Tables& tables, std::string_view record_key, std::uint64_t stamp);
Error not_versioned(const KnownSpace& space, ErrorCode code);

class ViewReader {
 public:
  // Fails if the space has no history, or none of that time. The tables and the space must outlive the reader.
  static Result<ViewReader> open(Tables& tables, const KnownSpace& space, const View& view);

  const Branch& branch() const { return branch_; }  // Its number is 0 in a view of the trunk.
  std::uint64_t stamp() const { return branch_.base; }
  // These return a stored record, a tombstone, or nothing. The bytes are valid until the next write.
  std::string_view read(std::string_view record_key) const;
  std::string_view read_trunk(std::string_view record_key) const;

  // Calls `visit(key, record)` in the order of keys until it returns false. Keys are without the prefix of their
  // partition, and an empty `to` is no bound.
  void scan(std::string_view from, std::string_view to,
            const std::function<bool(std::string_view, std::string_view)>& visit) const;

 private:
  ViewReader(Tables& tables, const KnownSpace& space, Branch branch)
      : tables_(&tables), space_(&space), branch_(branch) {}
  std::string first_key_from(const std::string& record_key) const;

  Tables* tables_;
  const KnownSpace* space_;
  Branch branch_;
};

bool is_tombstone(std::string_view stored);

}  // namespace m31::store
