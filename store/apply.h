// Applying batches: the only code that changes records. Deterministic in the state before, the batches and the stamp.
// One pass over the sorted commands (store/prepare.h), with a cursor on the records and one on what the index is behind on
// (store/index.h); so a page is visited once, not once for each command.
//
// A batch that cannot be applied fails as a whole and leaves nothing: the caller gives up the (nested) transaction.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "store/catalogue.h"
#include "store/index.h"
#include "store/lmdb.h"
#include "store/prepare.h"
#include "store/sorted_cursor.h"

namespace m31::store {

// What stopped an Applier: LMDB (code), or one batch that cannot be applied to this state.
struct Stop {
  int code = 0;
  std::uint32_t batch = 0;
  Error error = {};
};

class Applier {
 public:
  // Batch i gets the stamp `first_stamp` + i.
  Applier(lmdb::Transaction& txn, std::uint64_t first_stamp) : txn_(txn), first_stamp_(first_stamp) {}

  // True when the batch's token is new here, and remembers it; false when it was applied before.
  std::expected<bool, Stop> admit(const Batch& batch, std::uint32_t number);
  // Applies the steps of the batches whose `active` is set. REQUIRES: `order` is a part of prepared.order.
  std::optional<Stop> run(const Prepared& prepared, std::span<const std::uint32_t> order, const std::vector<bool>& active);
  // The records that batches want back, by batch.
  std::map<std::uint32_t, Record>& wanted() { return wanted_; }

 private:
  struct Group;
  std::optional<Stop> load(Group& group, std::string_view old_bytes);
  std::optional<Stop> change(Group& group, const Step& step, std::string_view body);
  void begin_fields(Group& group, const data::Datum& key);
  std::optional<Stop> change_fields(Group& group, const Step& step);
  void split_body(Group& group);
  std::string_view body_of(const Group& group);
  void remember(const Group& group, std::uint32_t batch);
  std::optional<Stop> store(Group& group, SortedCursor& records, SortedCursor& behind, bool existed, std::string_view old_bytes);
  std::optional<Stop> erase(Group& group, SortedCursor& records, SortedCursor& behind);
  int keep_version(std::string_view key, std::string_view record);
  std::uint64_t version_at_delete(std::string_view key);
  std::int64_t& new_records_of(const Space& space);
  int write_counts();

  lmdb::Transaction& txn_;
  std::uint64_t first_stamp_;
  std::string record_, body_, key_field_, field_, noted_, old_copy_;
  std::vector<std::string_view> fields_before_, fields_;
  std::vector<std::string> made_;                    // new fields' bytes, one string for each field
  std::vector<std::pair<std::uint32_t, std::int64_t>> new_records_;   // by space
  std::map<std::uint32_t, Record> wanted_;
  IndexChanges unindexed_;                           // entries of deleted records
};

}  // namespace m31::store
