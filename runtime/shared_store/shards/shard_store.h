// ShardStore: one copy of a shard. It is an ordinary store that has the records of some partitions of one space, and it
// changes only by applying the rows of the shard's queue. Its row `a` says how far it has come.
//
// Its functions block. One thread at a time may call them, and any others may call `look_up` and `read` meanwhile.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <vector>

#include "runtime/shared_store/shards/asks.h"
#include "runtime/shared_store/shards/queue.h"
#include "store/lmdb_store.h"

namespace m31::runtime::replication {

// This is a stored format.
struct ShardHead {
  QueuePosition position;
  std::uint64_t digest = 0;  // of all that its rows have written, apart from the index
  auto fields() { return std::tie(position, digest); }
};

// Returns the last page of a new copy at this position, which gets these rows of the database `m` in addition.
RowPage meta_page_of_shard(const QueuePosition& position, std::map<std::string, std::string> rows);

class ShardStore {
 public:
  ShardStore(std::shared_ptr<store::lmdb::Environment> environment, ShardId shard)
      : environment_(std::move(environment)), shard_(shard), store_(environment_) {}

  store::lmdb::Environment& environment() const { return *environment_; }
  store::LmdbStore& store() { return store_; }
  store::Result<store::lmdb::Transaction> read() const { return environment_->read(); }

  // Returns a report of a sound copy without a name.
  store::Result<CopyReport> report();
  // Applies the rows in one transaction. A row that does not follow the one before it is a failure.
  store::Result<void> apply(std::span<const std::string> rows);

  store::Result<asks::LookUp::Answer> look_up(std::span<const WantedBase> wanted) const;
  store::Result<Trial> try_change(const store::Change& change);
  store::Result<store::Versions> changes(const asks::ChangesFrom& ask);
  store::Result<Adoption> measure();

 private:
  template <class T, class Body>
  store::Result<T> reading(store::Catalogue& catalogue, Body body) const;
  store::Result<void> apply_row(store::Tables& tables, const QueueRow& row);
  store::Result<void> apply_commands(store::Tables& tables, const QueueRow& row);
  store::Result<void> sweep(store::Tables& tables, std::uint64_t stamp);

  const std::shared_ptr<store::lmdb::Environment> environment_;
  const ShardId shard_;
  store::LmdbStore store_;
  store::Catalogue catalogue_;
  store::StateMachine machine_{catalogue_};
  mutable std::mutex look_up_mutex_;  // guards:
  mutable store::Catalogue look_up_catalogue_;
};

}  // namespace m31::runtime::replication
