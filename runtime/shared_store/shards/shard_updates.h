// What the leader changes in the rows of shards: where their copies are, and how much of their queues is kept.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "runtime/shared_store/shards/asks.h"

namespace m31::runtime::replication {

struct ShardUpdate {
  enum class Event : std::uint8_t {
    none,
    recovered,  // The copies go on in this generation.
    abandoned,  // The shard begins again without records.
    last = abandoned
  };
  ShardId shard;
  std::uint64_t revision = 0;  // It is ignored if the row has another one by now.
  std::uint64_t trims_to = 0;
  std::optional<std::vector<ShardCopy>> copies;  // Those without a name are new.
  Event event = Event::none;
  std::optional<Adoption> adoption;  // It is set if the recovered copies do not fit the queue, which is then given up.
  auto fields() { return std::tie(shard, revision, trims_to, copies, event, adoption); }
};

// Returns whether the update was made. `index` and `clock_ns` are those of the entry.
bool update_shard(store::Tables& tables, store::Catalogue& catalogue, const ShardUpdate& update, std::uint64_t index,
                  std::uint64_t clock_ns);

// The root of a recovered store may be behind its shards, so none is used until its copies have been compared with it.
void begin_recovery_of_shards(store::Tables& tables, const store::Catalogue& catalogue, GenerationId former);

}  // namespace m31::runtime::replication
