// Applying batches to the trunk and to branches. Deterministic in the state before, the batches and the stamp.
// One pass over the sorted commands (store/records/prepare.h), with a cursor on the records and one on what the index is behind on
// (store/records/index.h); so a page is visited once, not once for each command.
//
// A batch that cannot be applied fails as a whole and leaves nothing: the caller gives up the (nested) transaction.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "store/records/catalogue.h"
#include "store/history/authors.h"
#include "store/history/watch_feed.h"
#include "store/records/index.h"
#include "store/lmdb/lmdb.h"
#include "store/records/prepare.h"
#include "store/records/record_edit.h"
#include "store/lmdb/sorted_cursor.h"

namespace m31::store {

// The least versions that some records get when they are written, by their keys.
using VersionFloors = std::map<std::string, std::uint64_t, std::less<>>;

// Its functions return why a batch cannot be applied to this state. A failure of the store itself is noted in `tables`.
class Applier {
 public:
  // Batch i gets the stamp `first_stamp` + i.
  Applier(Tables& tables, std::uint64_t first_stamp, const VersionFloors* floors, AuthorWriter authors)
      : tables_(tables), first_stamp_(first_stamp), floors_(floors), feed_(tables, first_stamp), authors_(std::move(authors)) {}

  // True when the batch's token is new here, and remembers it; false when it was applied before.
  Result<bool> admit(const Batch& batch);
  // Applies the steps of the batches whose `active` is set to the trunk. REQUIRES: `order` is a part of prepared.order.
  std::optional<Error> run(const Prepared& prepared, std::span<const std::uint32_t> order, const std::vector<bool>& active);
  // Applies steps of one batch to a branch. REQUIRES: the same.
  std::optional<Error> run_on_branch(const std::string& branch, const Prepared& prepared, std::span<const std::uint32_t> order);
  // The records that batches want back, by batch.
  std::map<std::uint32_t, Record>& wanted() { return wanted_; }

 private:
  struct Group;
  Result<bool> admit(const Token& token);
  std::optional<Error> load(Group& group, SortedCursor& records, const data::Datum& key);
  std::optional<Error> take(const Step& step, std::string_view body);
  std::optional<Error> end_batch(const Group& group, std::uint32_t batch, const Command& last_write);
  void store(const Group& group, SortedCursor& records, SortedCursor& behind);
  std::optional<Error> erase(const Group& group, SortedCursor& records, SortedCursor& behind);
  void keep_version(std::string_view key, std::string_view record);
  std::int64_t& new_records_of(const Space& space);

  Tables& tables_;
  std::uint64_t first_stamp_;
  const VersionFloors* floors_;
  FeedWriter feed_;
  AuthorWriter authors_;
  RecordEdit edit_;
  std::string record_, noted_, old_copy_;
  std::string previous_;                             // the record before the present batch, if it is kept or watched; empty: none
  std::vector<std::string_view> indexed_fields_;
  std::vector<std::pair<std::uint32_t, std::int64_t>> new_records_;   // by space
  std::map<std::uint32_t, Record> wanted_;
  IndexChanges unindexed_;                           // entries of deleted records
};

}  // namespace m31::store
