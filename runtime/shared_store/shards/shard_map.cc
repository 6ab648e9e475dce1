#include "runtime/shared_store/shards/shard_map.h"

#include <algorithm>
#include <utility>

#include "kernel/data/codec.h"
#include "store/lmdb/formats.h"
#include "store/lmdb/key.h"

namespace m31::runtime::replication {
namespace {

template <class Row>
Row read_row_of_shards(store::Tables& tables, const std::string& key) {
  auto row = codec::decode<Row>(tables.get(store::Database::meta, key).value_or(""));
  if (!row) tables.damaged("a row of a spread space is malformed");
  return std::move(row).value_or(Row{});
}

}  // namespace

std::uint32_t shard_count_of(const store::KnownSpace& space) {
  return std::min(space.space.options.partitions, shards_of_space_max);
}

ShardId shard_of_key(const store::KnownSpace& space, std::string_view record_key) {
  return {space.space.id, (store::read_u32(record_key) - space.first_partition) % shards_of_space_max};
}

std::uint32_t copies_wanted_by(const store::KnownSpace& space) {
  return std::clamp<std::uint32_t>(space.space.options.failures, 1, UINT16_MAX) + 1;
}

const SpreadSpace* ShardMap::find(std::uint32_t space) const {
  const auto found = spaces.find(space);
  return found == spaces.end() ? nullptr : &found->second;
}

const ShardRow* ShardMap::find(ShardId shard) const {
  const SpreadSpace* const space = find(shard.space);
  return space && shard.number < space->shards.size() ? &space->shards[shard.number] : nullptr;
}

std::string row_of_shard(char letter, ShardId shard) {
  std::string key = store::row_of_space(letter, shard.space);
  store::append_u32(shard.number, key);
  return key;
}

SpreadRow read_spread_row(store::Tables& tables, std::uint32_t space) {
  return read_row_of_shards<SpreadRow>(tables, store::row_of_space(store::spread_space_rows, space));
}

ShardRow read_shard_row(store::Tables& tables, ShardId shard) {
  return read_row_of_shards<ShardRow>(tables, row_of_shard(shard_rows, shard));
}

SpreadSpace read_spread_space(store::Tables& tables, std::shared_ptr<const store::KnownSpace> known) {
  const std::uint32_t id = known->space.id, count = shard_count_of(*known);
  SpreadSpace space{std::move(known), read_spread_row(tables, id)};
  space.shards.reserve(count);
  for (std::uint32_t number = 0; number < count; ++number) space.shards.push_back(read_shard_row(tables, {id, number}));
  return space;
}

ShardMap read_shard_map(store::Tables& tables, const store::Catalogue& catalogue) {
  ShardMap map;
  for (const auto& known : catalogue.spaces())
    if (known->is_spread) map.spaces[known->space.id] = read_spread_space(tables, known);
  return map;
}

void write_spread_row(store::Tables& tables, std::uint32_t space, const SpreadRow& row) {
  tables.put(store::Database::meta, store::row_of_space(store::spread_space_rows, space), codec::encode(row));
}

void write_shard_row(store::Tables& tables, ShardId shard, const ShardRow& row) {
  tables.put(store::Database::meta, row_of_shard(shard_rows, shard), codec::encode(row));
}

void remove_spread_space(store::Tables& tables, std::uint32_t space) {
  for (const char letter : {store::spread_space_rows, shard_rows, queue_rows})
    tables.remove_all(store::Database::meta, store::row_of_space(letter, space));
  if (!tables.has_any(store::Database::meta, {&store::spread_space_rows, 1}))
    tables.set_number("f", store::store_format);
  store::note_catalogue_change(tables);
}

}  // namespace m31::runtime::replication
