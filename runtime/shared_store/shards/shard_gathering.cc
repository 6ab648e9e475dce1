#include "runtime/shared_store/shards/shard_gathering.h"

#include <algorithm>
#include <cerrno>
#include <string>
#include <utility>

#include "kernel/data/codec.h"
#include "runtime/shared_store/shards/shard_map.h"
#include "store/history/expiry.h"
#include "store/history/watch_feed.h"
#include "store/lmdb/formats.h"
#include "store/lmdb/key.h"
#include "store/lmdb/sorted_cursor.h"

namespace m31::runtime::replication {

using store::Database;

store::Result<store::Catalogue> make_spaces_whole(store::lmdb::Environment& copy) {
  store::Catalogue catalogue;
  const auto written = store::lmdb::write_whole(copy, [&](store::lmdb::Transaction& txn) {
    store::Tables tables(txn);
    if (!catalogue.refresh(txn)) return EBADMSG;
    for (const auto& known : catalogue.spaces()) {
      if (!known->is_spread) continue;
      remove_spread_space(tables, known->space.id);
      tables.put(Database::meta, store::row_of_space(store::once_spread_rows, known->space.id), "");
    }
    store::reset_feed(tables);
    return tables.code();
  });
  return written.transform([&] { return catalogue; });
}

void ShardGathering::add_author(store::Tables& tables, std::string_view key, std::string_view value) {
  const auto own = codec::decode<store::AuthorRow>(value);
  auto other = codec::decode<store::AuthorRow>(tables.get(Database::authors, key).value_or(""));
  if (!own || !other || key.size() != store::batch_author_key_bytes) return tables.put(Database::authors, key, value);
  if (own->author != other->author) {
    unusual_[{store::read_u32(key), space_.space.id, store::read_u64(key.substr(8))}] = own->author;
    return;
  }
  other->versions += own->versions;
  tables.put(Database::authors, key, codec::encode(*other));
}

void ShardGathering::name_author(store::Tables& tables, Database database, std::string_view key,
                                 std::string_view stored) {
  const auto version = store::version_in_row(space_, database, key, stored);
  if (!version) return;
  const auto author = unusual_.find(version->batch);
  if (author == unusual_.end()) return;
  const std::string row = store::author_key(version->batch, version->record_key);
  if (!tables.get(Database::authors, row))
    tables.put(Database::authors, row, codec::encode(store::AuthorRow{1, author->second}));
}

// The horizon is the latest one of any shard. A pass of the sweep that is under way begins again.
void ShardGathering::add_meta(store::Tables& tables, std::string_view key, std::string_view value) const {
  if (value.size() < 8) return;
  if (key == store::count_key(space_.space.id)) tables.set_number(key, tables.number(key) + store::read_u64(value));
  if (key == store::row_of_space('h', space_.space.id))
    tables.set_number(key, std::max(store::read_u64(value), store::swept_horizon_of(tables, space_)));
}

// The rows go between those of other partitions, where a plain insert would leave each page half empty. The index is
// built again when it is needed.
int ShardGathering::add_versions(store::lmdb::Transaction& txn, Database database, std::string_view rows) {
  store::Tables tables(txn);
  auto on_rows = txn.cursor(database), on_behind = txn.cursor(Database::behind);
  if (!on_rows || !on_behind) return store::lmdb::unreadable;
  store::SortedCursor versions(std::move(*on_rows)), behind(std::move(*on_behind));
  const auto insert = [](store::SortedCursor& cursor, std::string_view key, std::string_view value) {
    const int code = cursor.find(key);
    return code == store::lmdb::not_found ? cursor.insert(key, value) : code == 0 ? EEXIST : code;
  };
  for (std::string_view key, value; !rows.empty();) {
    if (!data::read_sized(rows, key) || !data::read_sized(rows, value)) return EBADMSG;
    if (const int code = insert(versions, key, value)) return code;
    if (const int code = database == Database::records && !space_.indexed.empty() ? insert(behind, key, "") : 0)
      return code;
    if (!unusual_.empty()) name_author(tables, database, key, value);
  }
  if (const int code = versions.flush()) return code;
  const int code = behind.flush();
  return code != 0 ? code : tables.code();
}

store::Result<void> ShardGathering::add(const RowPage& page) {
  const auto database = static_cast<Database>(page.database);
  if (database == Database::records || database == Database::history || database == Database::branches)
    return store::lmdb::write_whole(copy_, [&](auto& txn) { return add_versions(txn, database, page.rows); });
  return write_row_page(copy_, page, [&](store::Tables& tables, Database, auto key, auto value) {
    if (database == Database::authors) add_author(tables, key, value);
    if (database == Database::meta) add_meta(tables, key, value);
    if (database == Database::labels || database == Database::labeled) tables.put(database, key, value);
    return 0;
  });
}

}  // namespace m31::runtime::replication
