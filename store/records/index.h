// The index (database `x`): for each queryable attribute of each record an entry [space][run][attribute][value][part][key],
// so that a value, or a range of values, is one range of entries.
//
// Counters change all the time and are hardly ever searched by, so a flush does not touch the index: for a record whose queryable
// fields it changes, database `y` notes under the record's key the fields as the index has them, once, however often the record
// changes. `y` is in the order in which a flush walks anyway. A search by attribute also looks at the records noted in
// `y`; when they are many, the index is brought up to date in slices, each sorted and one write transaction.
// The entries are in run 0, except while much is being indexed (store/records/index_runs.h).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "store/records/catalogue.h"
#include "store/lmdb/key.h"
#include "store/lmdb/lmdb.h"

namespace m31::store {

inline constexpr std::size_t behind_max = 1000;   // more records than this behind the index: a search begins to catch up

// Changes of the index, applied sorted.
class IndexChanges {
 public:
  // False when the field is malformed.
  [[nodiscard]] bool add(const KnownSpace& space, std::uint32_t run, std::uint32_t attribute, std::string_view field,
                         std::string_view record_key, bool is_added);
  int write(lmdb::Transaction& txn);   // a code of LMDB

 private:
  struct Change {
    std::uint64_t attribute = 0;       // after its space and run
    std::uint64_t head = 0;            // of the value: orders most pairs
    std::size_t at = 0;
    std::uint32_t size = 0;
    bool is_added = false;
  };
  std::string keys_;
  std::vector<Change> changes_;
};

// Returns whether a field has an entry. `attribute` is a position in Space::attributes, here and below.
inline bool has_entry(const KnownSpace& space, std::uint32_t attribute, std::string_view field) {
  return !space.is_added(attribute) || field != space.initial(attribute);
}
// The entry of one field. False when it is malformed.
bool append_index_key(const KnownSpace& space, std::uint32_t run, std::uint32_t attribute, std::string_view field, std::string_view record_key,
                      std::string& to);

// What `y` keeps of a record: nothing for one that the index does not have at all, else 01 and its queryable fields; in a
// layout that is not the space's first, 02 and its fingerprint instead of 01.
void write_noted(const KnownSpace& space, const std::vector<std::string_view>& fields, std::string& to);
// Into the fields of the space's queryable attributes; none for one not in the index. False when malformed.
bool read_noted(const KnownSpace& space, std::string_view noted, std::vector<std::string_view>& fields);

// Calls `visit(record_key, noted)` for the records of `space` that the index is behind on, until it gives false. A code of LMDB.
template <class Visit>
int visit_behind(lmdb::Transaction& txn, const KnownSpace& space, Visit visit, std::string_view from = {});
std::size_t count_behind(lmdb::Transaction& txn, const KnownSpace& space, std::size_t count_max);

// Indexes the next `records_max` records of a space that are noted, from the key `next` on (empty: the first), and moves that on (empty:
// done). Their new entries go into `run`. REQUIRES: a write transaction. A code of LMDB; a record that is damaged stays noted.
int index_slice(lmdb::Transaction& txn, const KnownSpace& space, std::uint32_t run, std::size_t records_max, std::string& next);

template <class Visit>
int visit_behind(lmdb::Transaction& txn, const KnownSpace& space, Visit visit, std::string_view from) {
  if (txn.entry_count(lmdb::Database::behind) == 0) return 0;
  auto cursor = txn.cursor(lmdb::Database::behind);
  if (!cursor) return lmdb::unreadable;
  int code = cursor->seek_at_least(from.empty() ? partition_prefix(space.first_partition) : from);
  std::string end = partition_prefix(space.first_partition + space.space.options.partitions);
  for (; code == 0 && cursor->key() < end; code = cursor->next())
    if (!visit(cursor->key(), cursor->value())) return 0;
  return code == lmdb::not_found ? 0 : code;
}

}  // namespace m31::store
