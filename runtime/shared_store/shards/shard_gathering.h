// Adds the rows of shards to a copy of their root, which makes it an ordinary store again.
#pragma once

#include <map>

#include "runtime/shared_store/shards/row_pages.h"
#include "store/history/authors.h"
#include "store/records/catalogue.h"

namespace m31::runtime::replication {

// Makes the spread spaces of such a copy whole and empty, notes that they were spread, and returns the catalogue.
store::Result<store::Catalogue> make_spaces_whole(store::lmdb::Environment& copy);

// It takes the pages of one shard, in their order.
class ShardGathering {
 public:
  ShardGathering(store::lmdb::Environment& copy, const store::KnownSpace& space) : copy_(copy), space_(space) {}
  store::Result<void> add(const RowPage& page);

 private:
  int add_versions(store::lmdb::Transaction& txn, store::Database database, std::string_view rows);
  void add_author(store::Tables& tables, std::string_view key, std::string_view value);
  void name_author(store::Tables& tables, store::Database database, std::string_view key, std::string_view stored);
  void add_meta(store::Tables& tables, std::string_view key, std::string_view value) const;

  store::lmdb::Environment& copy_;
  const store::KnownSpace& space_;
  // Another shard has had a different usual author for these batches, so this one's versions need rows of their own.
  std::map<store::VersionsOfBatch, store::Author> unusual_;
};

}  // namespace m31::runtime::replication
