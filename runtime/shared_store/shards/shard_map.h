// The rows in which the root describes its spread spaces and their shards (store/format.md).
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "runtime/shared_store/protocol/shard_messages.h"
#include "runtime/shared_store/shards/ceilings.h"
#include "store/records/catalogue.h"

namespace m31::runtime::replication {

// A space with more partitions than this gives each shard several.
inline constexpr std::uint32_t shards_of_space_max = 64;

std::uint32_t shard_count_of(const store::KnownSpace& space);
// The key may also be that of a label, or any other that begins with the partition.
ShardId shard_of_key(const store::KnownSpace& space, std::string_view record_key);
std::uint32_t copies_wanted_by(const store::KnownSpace& space);

// This is a stored format.
struct SpreadRow {
  Ceilings ceilings;
  std::uint64_t sweeps_until = 0;  // Until this stamp, something in the shards may expire.
  std::uint64_t swept = 0;
  auto fields() { return std::tie(ceilings, sweeps_until, swept); }
};

struct SpreadSpace {
  std::shared_ptr<const store::KnownSpace> known;
  SpreadRow row;
  std::vector<ShardRow> shards;
};

struct ShardMap {
  const SpreadSpace* find(std::uint32_t space) const;
  const ShardRow* find(ShardId shard) const;
  // Calls `visit(id, row, space)` for each shard.
  template <class Visit>
  void each_shard(Visit visit) const {
    for (const auto& [id, space] : spaces)
      for (std::uint32_t number = 0; number < space.shards.size(); ++number)
        visit(ShardId{id, number}, space.shards[number], space);
  }

  std::map<std::uint32_t, SpreadSpace> spaces;
};

// A row that is missing or malformed is a failure of `tables`.
SpreadRow read_spread_row(store::Tables& tables, std::uint32_t space);
ShardRow read_shard_row(store::Tables& tables, ShardId shard);
SpreadSpace read_spread_space(store::Tables& tables, std::shared_ptr<const store::KnownSpace> known);
ShardMap read_shard_map(store::Tables& tables, const store::Catalogue& catalogue);

void write_spread_row(store::Tables& tables, std::uint32_t space, const SpreadRow& row);
void write_shard_row(store::Tables& tables, ShardId shard, const ShardRow& row);
// Removes these rows and the queues of a space. The store gets the ordinary format again if it was the last one.
void remove_spread_space(store::Tables& tables, std::uint32_t space);

inline constexpr char shard_rows = 'S', queue_rows = 'Q';
std::string row_of_shard(char letter, ShardId shard);

}  // namespace m31::runtime::replication
