#include "runtime/shared_store/shards/shard_splitting.h"

#include <algorithm>
#include <string>
#include <utility>

#include "kernel/data/codec.h"
#include "runtime/shared_store/protocol/protocol.h"
#include "runtime/shared_store/shards/row_pages.h"
#include "runtime/shared_store/shards/shard_store.h"
#include "runtime/shared_store/shards/spreader.h"
#include "store/history/authors.h"
#include "store/history/expiry.h"
#include "store/history/tags_and_branches.h"
#include "store/lmdb/formats.h"
#include "store/lmdb/key.h"

namespace m31::runtime::replication {
namespace {

using store::Database;
using RowVisitor = std::function<bool(Database, std::string_view, std::string_view)>;

// A restored copy has records that no row of its queue has written, so it does not stand before the first row.
constexpr QueuePosition restored_position{.stamp = 1};

// Returns the part of a row's key that begins with a partition, or nothing if the row belongs to none.
std::string_view partition_in(Database database, std::string_view key, std::string_view value) {
  using enum store::Database;
  std::size_t at = key.size();
  if (database == records || database == history || database == behind || database == labels) at = 0;
  if (database == branches) at = 4;
  if (database == changes) at = 8;
  if (database == labeled && value.size() == 1) at = static_cast<unsigned char>(value[0]);
  return at + 4 <= key.size() ? key.substr(at) : std::string_view();
}

// Visits the shard's records, versions and labels, each database in the order of its keys.
void each_row_of_shard(store::Tables& whole, const store::KnownSpace& space, ShardId shard, const RowVisitor& visit) {
  bool goes_on = true;
  const auto scan = [&](Database database, const std::string& prefix) {
    for (std::uint32_t i = shard.number; i < space.space.options.partitions && goes_on; i += shards_of_space_max)
      whole.each(database, prefix + store::partition_prefix(space.first_partition + i), {},
                 [&](auto key, auto value) { return goes_on = visit(database, key, value); });
  };
  scan(Database::records, {});
  scan(Database::history, {});
  std::vector<std::string> branches;
  for (const store::Mark& mark : store::all_branches(whole))
    branches.push_back(store::find_branch(whole, mark.name).value_or(store::Branch{}).prefix());
  std::ranges::sort(branches);
  for (const std::string& prefix : branches) scan(Database::branches, prefix);
  scan(Database::labels, {});
  whole.each(Database::labeled, {}, {}, [&](std::string_view key, std::string_view value) {
    const std::string_view subject = partition_in(Database::labeled, key, value);
    if (subject.empty() || !space.has_partition(store::read_u32(subject)) || shard_of_key(space, subject) != shard)
      return goes_on;
    return goes_on = goes_on && visit(Database::labeled, key, value);
  });
}

// The row of a batch counts only those of its versions that the shard has.
void note_author_of(store::Tables& whole, const store::VersionInRow& version,
                    std::map<std::string, store::AuthorRow>& authors) {
  for (const std::string& key :
       {store::author_key(version.batch, version.record_key), store::author_key(version.batch)})
    if (const auto row = codec::decode<store::AuthorRow>(whole.get(Database::authors, key).value_or(""))) {
      ++authors.try_emplace(key, store::AuthorRow{0, row->author}).first->second.versions;
      return;
    }
}

}  // namespace

store::Result<void> split_off_shard(store::Tables& whole, const store::KnownSpace& space, ShardId shard,
                                    const std::function<store::Result<void>(RowPage)>& send) {
  store::Result<void> sent;
  std::map<Database, RowPage> pages;
  const auto flush = [&](Database database) {
    RowPage page{static_cast<std::uint32_t>(database), std::exchange(pages[database].rows, {}), RowCursor{}};
    if (sent && !page.rows.empty()) sent = send(std::move(page));
  };
  const auto add = [&](Database database, std::string_view key, std::string_view value) {
    add_to_page(key, value, pages[database]);
    if (pages[database].rows.size() >= piece_bytes) flush(database);
  };
  std::uint64_t records = 0;
  std::map<std::string, store::AuthorRow> authors;
  each_row_of_shard(whole, space, shard, [&](Database database, std::string_view key, std::string_view value) {
    add(database, key, value);
    records += database == Database::records;
    if (database == Database::records && !space.indexed.empty()) add(Database::behind, key, "");
    if (space.space.options.versioning)
      if (const auto version = store::version_in_row(space, database, key, value))
        note_author_of(whole, *version, authors);
    return sent.has_value();
  });
  for (const auto& [key, row] : authors) add(Database::authors, key, codec::encode(row));
  for (unsigned i = 0; i < store::lmdb::database_count; ++i) flush(static_cast<Database>(i));
  if (!sent || whole.failure()) return whole.checked(sent);
  return send(meta_page_of_shard(restored_position, {{store::count_key(shard.space), store::number_bytes(records)},
                                                     {store::row_of_space('h', shard.space),
                                                      store::number_bytes(store::swept_horizon_of(whole, space))}}));
}

std::uint64_t size_when_split_off(store::Tables& whole, const store::KnownSpace& space, ShardId shard) {
  std::uint64_t bytes = 0;
  each_row_of_shard(whole, space, shard, [&](Database database, std::string_view key, std::string_view value) {
    bytes += store::lmdb::node_bytes(key.size() + value.size());
    if (database == Database::records) bytes += store::lmdb::node_bytes(key.size());
    return true;
  });
  return bytes + bytes / 8;
}

store::Selection root_of(store::Snapshot& whole, const std::map<ShardId, std::vector<ShardCopy>>& copies) {
  const auto is_spread = [&copies](std::uint32_t space) { return copies.contains({space, 0}); };
  const auto wants = [&whole, is_spread](Database database, std::string_view key, std::string_view value) {
    if (database == Database::index) return key.size() < 4 || !is_spread(store::read_u32(key));
    if (database == Database::authors) return key.size() < 8 || !is_spread(store::read_u32(key.substr(4)));
    const std::string_view row = partition_in(database, key, value);
    const store::KnownSpace* const owner = row.empty() ? nullptr : whole.catalogue.owner_of(store::read_u32(row));
    return !owner || !is_spread(owner->space.id);
  };
  const auto complete = [&whole, &copies, is_spread](store::Tables& root) {
    store::Tables tables(whole.txn);
    store::raise_format(root);
    const std::uint64_t stamp = std::max(store::last_stamp(root), restored_position.stamp) + 1;
    root.set_number(store::stamp_key(store::store_format), stamp);
    for (const auto& known : whole.catalogue.spaces()) {
      const std::uint32_t id = known->space.id;
      if (!is_spread(id)) continue;
      root.set_number(store::count_key(id), 0);
      root.remove_all(Database::meta, store::row_of_space('r', id));
      SpreadRow row{.sweeps_until = stamp};
      row.ceilings.raise(*known, measure_records(tables, *known));
      std::vector<ShardRow> shards;
      for (ShardId shard{id}; copies.contains(shard); ++shard.number)
        shards.push_back({.last = restored_position, .trimmed = restored_position, .copies = copies.at(shard)});
      begin_spread_space(root, *known, row, std::move(shards), stamp);
    }
  };
  return {wants, complete};
}

}  // namespace m31::runtime::replication
