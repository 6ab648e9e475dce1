#include "runtime/shared_store/shards/shard_updates.h"

#include <algorithm>

#include "runtime/shared_store/shards/queue.h"
#include "store/lmdb/formats.h"

namespace m31::runtime::replication {
namespace {

std::uint64_t take_stamp(store::Tables& tables, std::uint64_t stamp_min) {
  const std::uint64_t stamp = std::max(store::last_stamp(tables) + 1, stamp_min);
  tables.set_number(store::stamp_key(store::spread_format), stamp);
  return stamp;
}

// Watchers cannot go on, because the shard's changes no longer continue those that they have seen.
void restart_queue(store::Tables& tables, ShardId shard, ShardRow& row, const QueuePosition& position,
                   std::uint64_t clock_ns) {
  tables.remove_all(store::Database::meta, row_of_shard(queue_rows, shard));
  tables.remove(store::Database::meta, store::row_of_space('w', shard.space));
  row.last = row.trimmed = position;
  append_seed(tables, shard, row, take_stamp(tables, std::max(position.stamp + 1, clock_ns)));
}

// The copy may have records in a layout that the root has lost. The root and all other shards then learn it.
void adopt_definitions(store::Tables& tables, store::Catalogue& catalogue, ShardId adopted, const Adoption& adoption,
                       std::uint64_t clock_ns) {
  const store::KnownSpace& space = *catalogue.find(adopted.space);
  if (adoption.definition_count <= space.definitions.size()) return;
  tables.put(store::Database::meta, store::row_of_space('i', adopted.space), adoption.definitions);
  store::note_catalogue_change(tables);
  const std::uint64_t stamp = take_stamp(tables, clock_ns);
  for (ShardId shard{adopted.space}; shard.number < shard_count_of(space); ++shard.number) {
    if (shard == adopted) continue;
    ShardRow row = read_shard_row(tables, shard);
    append_seed(tables, shard, row, stamp);
    write_shard_row(tables, shard, row);
  }
  if (auto refreshed = catalogue.refresh(tables.txn()); !refreshed) tables.fail(refreshed.error());
}

void adopt(store::Tables& tables, store::Catalogue& catalogue, ShardId shard, ShardRow& row, const Adoption& adoption,
           std::uint64_t clock_ns) {
  adopt_definitions(tables, catalogue, shard, adoption, clock_ns);
  SpreadRow spread = read_spread_row(tables, shard.space);
  spread.ceilings.raise(*catalogue.find(shard.space), adoption.growth);
  write_spread_row(tables, shard.space, spread);
  restart_queue(tables, shard, row, adoption.position, clock_ns);
}

}  // namespace

bool update_shard(store::Tables& tables, store::Catalogue& catalogue, const ShardUpdate& update, std::uint64_t index,
                  std::uint64_t clock_ns) {
  if (auto refreshed = catalogue.refresh(tables.txn()); !refreshed) tables.fail(refreshed.error());
  const store::KnownSpace* const space = catalogue.find(update.shard.space);
  if (tables.failure() || !space || !space->is_spread || update.shard.number >= shard_count_of(*space)) return false;
  ShardRow row = read_shard_row(tables, update.shard);
  if (row.revision != update.revision) return false;
  const bool drops_last_copy = update.copies && std::ranges::none_of(*update.copies, &ShardCopy::is_held);
  if (drops_last_copy && row.trimmed.stamp != 0 && update.event != ShardUpdate::Event::abandoned) return false;

  if (update.event != ShardUpdate::Event::none) row.former_generations.clear();
  if (update.event == ShardUpdate::Event::abandoned) restart_queue(tables, update.shard, row, {}, clock_ns);
  if (update.adoption) adopt(tables, catalogue, update.shard, row, *update.adoption, clock_ns);
  trim_queue(tables, update.shard, row, update.trims_to);
  if (update.copies) {
    row.copies = *update.copies;
    row.revision = index;
    for (ShardCopy& copy : row.copies)
      if (copy.name == 0) copy.name = index;
  }
  write_shard_row(tables, update.shard, row);
  return true;
}

void begin_recovery_of_shards(store::Tables& tables, const store::Catalogue& catalogue, GenerationId former) {
  read_shard_map(tables, catalogue).each_shard([&](ShardId shard, ShardRow row, const SpreadSpace&) {
    row.former_generations.push_back(former);
    row.revision = 0;
    write_shard_row(tables, shard, row);
  });
}

}  // namespace m31::runtime::replication
